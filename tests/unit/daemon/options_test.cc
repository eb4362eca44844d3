#include "daemon/config/parse_options.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "daemon/config/help_text.h"
#include "daemon/config/settings.h"
#include "persistence/folder.h"

namespace gavel::daemon {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;
using namespace std::chrono_literals;

const Environment at_home{{"HOME", "/home/ann"}};

Result<Invocation, ConfigError> parse(std::vector<std::string> arguments,
                                      Environment environment = at_home) {
    return parse_options(arguments, environment);
}
std::string error_of(std::vector<std::string> arguments, Environment environment = at_home) {
    const auto parsed = parse(std::move(arguments), std::move(environment));
    return parsed.has_error() ? parsed.error().what : "no error";
}

TEST(Options, TakeAnInitialClusterWithBlanksBehindItsCommas) {
    const auto parsed =
        parse({"--name=a", "--initial-cluster", "a=127.0.0.1:7500, b=127.0.0.1:7501 "});

    ASSERT_TRUE(parsed) << parsed.error().what;
    EXPECT_EQ(parsed->options.initial_cluster, "a=127.0.0.1:7500,b=127.0.0.1:7501");
}

class ConfigFile {
public:
    explicit ConfigFile(const std::string& text) { std::ofstream(path_) << text; }
    ~ConfigFile() { std::remove(path_.c_str()); }
    const std::string& path() const { return path_; }

private:
    // Tests run beside each other, each in a process of its own.
    std::string path_ =
        testing::TempDir() + "gaveld-options-test-" + std::to_string(::getpid()) + ".toml";
};

// The other members could not read a report that names it.
TEST(Options, GiveClientsNoAddressThatIsTooLong) {
    const std::string host(244, 'h');

    EXPECT_EQ(parse({"--insecure-listen", "--listen", host + ":7400"})->options.advertise,
              "http://" + host + ":7400");
    EXPECT_EQ(parse({"--insecure-listen", "--listen", host + "h:7400"})->options.advertise, "");
}

TEST(Options, AreASingleMemberOnLoopbackWhenNoneIsGiven) {
    const auto options = parse({})->options;

    EXPECT_EQ(options.listen, (Address{"127.0.0.1", 7400}));
    EXPECT_EQ(options.peer_listen, (Address{"127.0.0.1", 7500}));
    EXPECT_EQ(options.advertise, "http://127.0.0.1:7400");
    EXPECT_EQ(options.data_dir, "/home/ann/.local/state/gavel");
    EXPECT_FALSE(options.initial_cluster.has_value());
    EXPECT_EQ(options.protocol.heartbeat_ms, 100U);
    EXPECT_EQ(options.protocol.election_timeout_ms, 500U);
    EXPECT_EQ(options.log_retention, 100'000U);
}

TEST(Options, ServeConsulsClientsOnlyWhereThatIsAskedForAndSafe) {
    EXPECT_FALSE(parse({})->options.consul_listen);
    EXPECT_EQ(parse({"--consul-listen=127.0.0.1:8500"})->options.consul_listen,
              (Address{"127.0.0.1", 8500}));
    EXPECT_TRUE(parse({"--consul-listen=0.0.0.0:8500", "--insecure-listen"}));
    for (const char* wrong : {"--consul-listen=0.0.0.0:8500", "--consul-listen=8500",
                              "--consul-datacenter=DC 1", "--consul-session-ttl-min=1500ms"})
        EXPECT_FALSE(parse({wrong})) << wrong;
}

TEST(Options, SayWhomAMemberTellsOfItsVotes) {
    using Kind = paxos::LearnerMode::Kind;
    EXPECT_EQ(parse({})->options.protocol.learner_mode.kind, Kind::leader);
    EXPECT_EQ(parse({"--learner-mode", "broadcast"})->options.protocol.learner_mode.kind,
              Kind::broadcast);
    const auto set = parse({"--learner-mode", "set:3"})->options.protocol.learner_mode;
    EXPECT_EQ(set.kind, Kind::set);
    EXPECT_EQ(set.size, 3U);
}

TEST(Options, FindTheStateDirectoryOfTheServiceManagerFirst) {
    EXPECT_EQ(
        parse({}, {{"STATE_DIRECTORY", "/var/lib/gavel:/x"}, {"HOME", "/h"}})->options.data_dir,
        "/var/lib/gavel");
    EXPECT_EQ(parse({}, {{"XDG_STATE_HOME", "/s"}, {"HOME", "/h"}})->options.data_dir, "/s/gavel");
    EXPECT_THAT(error_of({}, {}), StartsWith("--data-dir is required"));
    EXPECT_EQ(error_of({"--data-dir", "/d"}, {}), "no error");
}

TEST(Options, HaveASocketInTheRuntimeDirectoryOfTheirOwnServiceOnly) {
    Environment environment{{"HOME", "/h"}, {"RUNTIME_DIRECTORY", "/run/gavel:/run/x"}};
    EXPECT_EQ(parse({}, environment)->options.socket, "/run/gavel/gaveld.sock");
    EXPECT_EQ(parse({"--socket", "/s"}, environment)->options.socket, "/s");
    EXPECT_EQ(parse({"--socket", ""}, environment)->options.socket, "");
    EXPECT_THAT(*parse({"--socket", "", "--print-config"}, environment)->print,
                HasSubstr("\nsocket = "));
    environment["RUNTIME_DIRECTORY"] = "/run/other";
    EXPECT_EQ(parse({}, environment)->options.socket, "");
    for (const std::string& path : {std::string("s"), '/' + std::string(107, 's')}) {
        EXPECT_THAT(error_of({"--socket", path}, environment), HasSubstr("an absolute path"));
    }
}

TEST(Options, TakeTheFlagBeforeTheEnvironmentBeforeTheFile) {
    const ConfigFile file("name = \"file\"\nheartbeat = \"50ms\"\nmax-watches = 7\n");
    const Environment environment{{"HOME", "/h"},
                                  {"GAVELD_NAME", "environment"},
                                  {"GAVELD_HEARTBEAT", "60ms"},
                                  {"GAVELD_CONFIG", file.path()}};

    const auto options = parse({"--name", "flag"}, environment)->options;

    EXPECT_EQ(options.name, "flag");
    EXPECT_EQ(options.protocol.heartbeat_ms, 60U);
    EXPECT_EQ(options.http.watches_max, 7U);
}

TEST(Options, ShowWhereEachValueCameFrom) {
    const ConfigFile file("# a comment\nheartbeat = \"50ms\"\n");

    const auto printed = parse({"--config", file.path(), "--name=n1", "--print-config"},
                               {{"HOME", "/h"}, {"GAVELD_ALPHA", "64"}})
                             ->print.value();

    EXPECT_THAT(printed, testing::ContainsRegex("name = .n1. +# --name\n"));
    EXPECT_THAT(printed, testing::ContainsRegex("alpha = .64. +# GAVELD_ALPHA\n"));
    EXPECT_THAT(printed, HasSubstr("# " + file.path() + ":2: heartbeat\n"));
    EXPECT_THAT(printed, testing::ContainsRegex("listen = .127.0.0.1:7400. +# default\n"));
}

TEST(Options, PrintNoNameThatWasNotGiven) {
    const ConfigFile file(
        parse({"--initial-cluster=n1=127.0.0.1:7500", "--print-config"})->print.value());

    const auto again = parse({"--config", file.path()});

    EXPECT_EQ(again->options.name, std::nullopt);
    EXPECT_EQ(again->options.alpha, std::nullopt);
}

TEST(Options, NameTheCauseOfAnEmptyDirectoryAndOfAPipe) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);

    EXPECT_THAT(error_of({"--data-dir", ""}), HasSubstr("it is empty"));
    EXPECT_THAT(error_of({"--config", "/dev/fd/" + std::to_string(ends[0])}),
                HasSubstr("is a pipe"));
    for (const int end : ends) ::close(end);
}

TEST(Options, PrintAFileThatIsReadBackToTheSame) {
    const auto first = parse({"--name=n1", "--hosts=a,b", "--origins=https://a,http://b:3000",
                              "--watch-buffer=3MiB", "--insecure-listen", "--listen=0.0.0.0:80",
                              "--skip-slots=46,52", "--print-config"});
    ASSERT_TRUE(first.has_value()) << first.error().what;
    const ConfigFile file(*first->print);

    const auto second = parse({"--config", file.path()});

    ASSERT_TRUE(second.has_value()) << second.error().what;

    Options printed = first->options;
    Options read = second->options;
    const auto expected = settings_of(printed);
    for (std::size_t at = 0; const auto& setting : settings_of(read)) {
        EXPECT_EQ(setting.value.show(), expected[at++].value.show()) << setting.name;
    }
}

TEST(Options, NameSlotsToSkip) {
    const ConfigFile file("skip-slots = [46, \"52\"]\n");
    EXPECT_EQ(parse({"--config", file.path()})->options.skipped_slots, (Slots{{46}, {52}}));
    EXPECT_EQ(parse({"--skip-slots=52,46,52"})->options.skipped_slots, (Slots{{46}, {52}}));
    EXPECT_EQ(parse({}, {{"HOME", "/h"}, {"GAVELD_SKIP_SLOTS", "7"}})->options.skipped_slots,
              Slots{{7}});

    std::string many = "1";
    for (std::size_t slot = 2; slot <= skipped_slots_max; ++slot) {
        many += ',' + std::to_string(slot);
    }
    EXPECT_EQ(error_of({"--skip-slots=" + many}), "no error");
    const std::vector<std::string> wrong_ones{
        "0",  "-1",  "x",         "1,,2",         "1,",
        ",1", "1 2", many + ",0", many + ",1001", "99999999999999999999"};
    for (const std::string& wrong : wrong_ones) {
        EXPECT_THAT(error_of({"--skip-slots=" + wrong}), HasSubstr("slot numbers")) << wrong;
    }
}

TEST(Options, HaveEveryDefaultWithinTheirOwnBounds) {
    Options defaults;
    for (const auto& setting : settings_of(defaults)) {
        const std::string text = setting.value.show();
        EXPECT_TRUE(text.empty() || !setting.value.set(text)) << setting.name;
    }
}

TEST(Options, TakeEachLogLevelAndFormatByItsName) {
    using log::Format;
    using log::Level;
    for (const Level each : {Level::debug, Level::info, Level::warning, Level::error}) {
        EXPECT_EQ(parse({"--log-level", std::string(to_string(each))})->options.log_level, each);
    }
    for (const Format each : {Format::text, Format::json, Format::journal}) {
        EXPECT_EQ(parse({"--log-format", std::string(to_string(each))})->options.log_format, each);
    }
}

TEST(Options, RefuseInOneLineWhatIsNotRight) {
    const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
        {{"--nmae", "n1"}, "--nmae"},
        {{"extra"}, "extra"},
        {{"--name", "N1"}, "--name: 'N1' is invalid: expected 1 to 63 characters from a-z"},
        {{"--name", ""}, "--name: '' is invalid"},
        {{"--name=", "--alpha", "1"}, "--name: '' is invalid"},
        {{"--insecure-listen="}, "--insecure-listen: expected true or false after ="},
        {{"--origins=", "--name", "N1"}, "--name: 'N1' is invalid"},
        {{"--name", "a", "--name", "b"}, "--name"},
        {{"--listen", "7400"}, "the port is missing"},
        {{"--listen", "127.0.0.1:0"}, "a number from 1 to 65535"},
        {{"--listen", "127.0.0.1:70000"}, "a number from 1 to 65535"},
        {{"--alpha", "0"}, "a number from 1 to 4096"},
        {{"--alpha", "-1"}, "a number from 1 to 4096"},
        {{"--alpha", "1e3"}, "a number from 1 to 4096"},
        {{"--heartbeat", "100"}, "a duration from 10ms to 10s"},
        {{"--heartbeat", "1us"}, "a duration from 10ms to 10s"},
        {{"--heartbeat", "400ms"}, "--election-timeout must be at least twice --heartbeat"},
        {{"--learner-mode", "all"}, "leader, broadcast or set:K, with K from 1 to 7"},
        {{"--learner-mode", "set:0"}, "set:K"},
        {{"--learner-mode", "set:8"}, "set:K"},
        {{"--log-level", "loud"}, "debug, info, warning or error"},
        {{"--log-format", "xml"}, "text, json or journal"},
        {{"--log-map-size", "1MiB"}, "a size from 16MiB to 1024GiB"},
        {{"--log-map-size", "99999999999999999999GiB"}, "a size from"},
        {{"--peer-queue", "7MiB"}, "a size from 8MiB to 1GiB"},
        {{"--advertise", "ftp://x:1"}, "http://HOST:PORT"},
        {{"--advertise", "http://x"}, "http://HOST:PORT"},
        {{"--initial-cluster", "n1"}, "'n1' is not NAME=HOST:PORT"},
        {{"--initial-cluster", "n1=http://127.0.0.1:7500"}, "omit the scheme"},
        {{"--hosts", "a b"}, "host names"},
        {{"--origins", "*"}, "origins such as https://ui.example"},
        {{"--origins", "https://a,https://b/"}, "origins such as https://ui.example"},
        {{"--listen", "127.0.0.1:7500"}, "--listen and --peer-listen must differ"},
        {{"--config", "/nonexistent/file.toml"}, "/nonexistent/file.toml"},
        {{"--join", "127.0.0.1:7400"}, "--join"},
        {{"--join", "http://127.0.0.1:7400", "--alpha", "8"}, "--join cannot be combined"},
        {{"--join", "http://127.0.0.1:7400", "--initial-cluster", "a=h:1"},
         "--join cannot be combined"},
        {{"--join-as", "leader"}, "--join-as"},
    };
    for (const auto& [arguments, expected] : cases) {
        const std::string error = error_of(arguments);
        EXPECT_THAT(error, HasSubstr(expected));
        EXPECT_EQ(error.find('\n'), std::string::npos) << error;
    }
}

TEST(Options, OpenNoListenerToOthersUnlessToldSo) {
    for (const std::string flag : {"--listen", "--peer-listen"}) {
        EXPECT_THAT(error_of({flag, "0.0.0.0:7600"}),
                    AllOf(StartsWith(flag), HasSubstr("add --insecure-listen")));
        EXPECT_EQ(error_of({flag, "0.0.0.0:7600", "--insecure-listen"}), "no error");
        EXPECT_EQ(error_of({flag, "[::1]:7600"}), "no error");
        EXPECT_EQ(error_of({flag, "localhost:7600"}), "no error");
    }
}

TEST(Options, RefuseAVariableThatNoOptionHas) {
    EXPECT_EQ(error_of({}, {{"HOME", "/h"}, {"GAVELD_LISTNE", "127.0.0.1:1"}}),
              "GAVELD_LISTNE: unknown option");
    EXPECT_THAT(error_of({}, {{"HOME", "/h"}, {"GAVELD_ALPHA", "many"}}),
                StartsWith("GAVELD_ALPHA: 'many'"));
}

TEST(Options, NameTheLineOfTheFileThatIsWrong) {
    const auto error_in = [](const std::string& text) {
        const ConfigFile file(text);
        return error_of({"--config", file.path()});
    };
    EXPECT_THAT(error_in("\nlisten_on = \"x\"\n"), HasSubstr("toml:2: listen_on: unknown option"));
    EXPECT_THAT(error_in("name = \"n1\"\nalpha = 1.5\n"),
                HasSubstr("toml:2: alpha: expected a string"));
    EXPECT_THAT(error_in("name = \"n1\"\nname = \"n2\"\n"), HasSubstr("toml:2: "));
    EXPECT_THAT(error_in("name = \n"), HasSubstr("toml:1: "));
    EXPECT_THAT(error_in("alpha = 0\n"), HasSubstr("toml:1: alpha: '0' is invalid"));
    EXPECT_THAT(error_of({"--config", testing::TempDir()}), HasSubstr("is a directory"));
    EXPECT_EQ(error_in("hosts = \"a, b\"\norigins = \"https://a, https://b\"\n"), "no error");
    EXPECT_EQ(error_in("insecure-listen = true\nhosts = [\"a\", \"b\"]\n"), "no error");
}

TEST(Options, AreCheckedThoughOthersComeBeforeThem) {
    const ConfigFile file("listen = true\n");
    EXPECT_THAT(error_of({"--listen", "127.0.0.1:1", "--config", file.path()}),
                HasSubstr("toml:1: listen: 'true' is invalid"));
    EXPECT_THAT(error_of({"--alpha", "8"}, {{"HOME", "/"}, {"GAVELD_ALPHA", "x"}}),
                StartsWith("GAVELD_ALPHA: 'x' is invalid"));
}

TEST(Options, OnlyPrintHelpAndVersion) {
    const std::string help = parse({"--help"})->print.value();

    for (const auto& setting : settings()) EXPECT_THAT(help, HasSubstr("--" + setting.name));
    EXPECT_THAT(parse({"--version"})->print.value(), StartsWith("gaveld "));
}

TEST(Options, HaveHelpWithGroupsDefaultsAndExamples) {
    const std::string help = parse({"--help"})->print.value();

    EXPECT_THAT(help,
                AllOf(HasSubstr("\nTLS:\n  --tls "), HasSubstr("\nExamples:\n"),
                      HasSubstr("Default: 127.0.0.1:7500."), testing::Not(HasSubstr("{true}"))));
}

TEST(Options, AlignHelpRowsByCharacters) {
    EXPECT_EQ(render_help({{"Group", {{"--a N,…", "One."}, {"--b", "Two."}}}}),
              "\nGroup:\n  --a N,…" + std::string(23, ' ') + "One.\n  --b" + std::string(27, ' ') +
                  "Two.\n");
}

TEST(Options, AcceptUrlSchemesInAnyCase) {
    const auto parsed = parse({"--join=HTTPS://a:1", "--advertise=Http://b:2"});

    ASSERT_TRUE(parsed) << parsed.error().what;
    EXPECT_TRUE(parsed->options.joins_by_tls);
    EXPECT_EQ(parsed->options.advertise, "http://b:2");
}

TEST(Options, ExplainThatStringsInTheFileNeedQuotes) {
    for (const char* line : {"name = n1", "listen = 127.0.0.1:7400 # clients", "hosts = [a, b]"}) {
        const ConfigFile file(line);
        EXPECT_THAT(error_of({"--config", file.path()}), HasSubstr("must be in quotes")) << line;
    }
}

// The configuration file is in etc/, and the working directory is cwd/.
class OptionPaths : public testing::Test {
protected:
    OptionPaths() {
        std::filesystem::create_directories(root / "etc");
        std::filesystem::create_directories(root / "cwd");
        std::filesystem::current_path(root / "cwd");
    }
    ~OptionPaths() override {
        std::filesystem::current_path(previous);
        std::filesystem::remove_all(root);
    }
    Result<Invocation, ConfigError> read(const std::string& text,
                                         std::vector<std::string> flags = {}) {
        std::ofstream(root / "etc/gaveld.toml") << text;
        flags.push_back("--config=" + (root / "etc/gaveld.toml").string());
        return parse(std::move(flags));
    }

    static void create_member_in(const std::filesystem::path& directory) {
        std::filesystem::create_directories(directory / "log");
        std::ofstream(directory / "log/data.mdb") << "x";
    }

    const std::filesystem::path previous = std::filesystem::current_path();
    const std::filesystem::path root = std::filesystem::canonical(testing::TempDir()) /
                                       ("gaveld-paths-test-" + std::to_string(::getpid()));
};

TEST_F(OptionPaths, AreRelativeToTheFileOrTheHomeDirectory) {
    const auto options =
        read("data-dir = 'data'\ntls-cert = 'a.crt'\nsocket = '~/s'\naudit-file = '~/audit'")
            ->options;

    EXPECT_EQ(options.data_dir, root / "etc/data");
    EXPECT_EQ(options.tls.clients.certificate, (root / "etc/a.crt").string());
    EXPECT_EQ(options.socket, "/home/ann/s");
    EXPECT_EQ(options.access.audit_file, "/home/ann/audit");
    EXPECT_EQ(parse({"--data-dir=data"})->options.data_dir, "data");
    EXPECT_THAT(error_of({}, {{"GAVELD_DATA_DIR", "~/d"}}), HasSubstr("HOME is not set"));
}

TEST_F(OptionPaths, AreRejectedWithBothPathsIfTheyExistInTheWorkingDirectory) {
    create_member_in("~/data");
    std::ofstream("a.crt") << "x";

    EXPECT_THAT(
        read("data-dir = '~/data'").error().what,
        testing::AllOf(HasSubstr("/home/ann/data"), HasSubstr((root / "cwd/~/data").string())));
    EXPECT_THAT(read("tls-cert = 'a.crt'").error().what,
                testing::AllOf(HasSubstr((root / "etc/a.crt").string()),
                               HasSubstr((root / "cwd/a.crt").string())));
}

TEST_F(OptionPaths, IgnoreDirectoriesThatHoldNoMember) {
    std::filesystem::create_directory("data");
    EXPECT_EQ(read("data-dir = 'data'")->options.data_dir, root / "etc/data");

    create_member_in(".");
    EXPECT_FALSE(read("data-dir = '.'"));
}

TEST_F(OptionPaths, AreRejectedNextToALostLogOrAnInterruptedJoin) {
    for (const char* remainder : {"data/state/data.mdb", "data/.joining"}) {
        std::filesystem::remove_all("data");
        std::filesystem::create_directories("data/state");
        std::ofstream(remainder) << "1";

        EXPECT_FALSE(read("data-dir = 'data'")) << remainder;
    }
}

TEST_F(OptionPaths, DoNotDependOnALinkToTheFilesDirectory) {
    std::filesystem::create_directory_symlink(root / "etc", "link");
    std::ofstream(root / "etc/gaveld.toml") << "data-dir = '../data'";

    EXPECT_EQ(persistence::plain(parse({"--config=link/gaveld.toml"})->options.data_dir),
              root / "data");
}

TEST_F(OptionPaths, AreRejectedIfTheyExistInBothPlaces) {
    create_member_in("data");
    create_member_in(root / "etc/data");

    EXPECT_THAT(read("data-dir = 'data'").error().what, HasSubstr("is ambiguous"));
    EXPECT_TRUE(read("data-dir = 'data'", {"--data-dir=/d"})) << "an overridden path is unused";
    std::filesystem::current_path(root / "etc");
    EXPECT_TRUE(read("data-dir = 'data'"));
}

TEST_F(OptionPaths, AreRejectedWithLeftoversOfAnEnvironmentFile) {
    EXPECT_THAT(error_of({}, {{"GAVELD_DATA_DIR", "\"d\""}}), HasSubstr("includes quotes"));
    EXPECT_THAT(error_of({}, {{"GAVELD_DATA_DIR", "d\r"}}), HasSubstr("carriage return"));
    EXPECT_THAT(error_of({}, {{"GAVELD_ALPHA", "8\r"}}), HasSubstr("carriage return"));
}

TEST(Address, IsReadBackAsItWasWritten) {
    for (const std::string text : {"127.0.0.1:7400", "[::1]:7500", "node-1.example:65535"}) {
        EXPECT_EQ(to_string(*parse_address(text)), text);
    }
}

TEST(Address, IsRefusedWhenItIsNone) {
    for (const std::string text :
         {"", ":", "host", "host:", ":7400", "host:x", "host:7400 ", "::1:7400", "[::1:7400",
          "[host]:7400", "ho st:1", "host:-1", "host:99999", "host:0"}) {
        EXPECT_TRUE(parse_address(text).has_error()) << text;
    }
    EXPECT_TRUE(parse_address("127.0.0.1:0", 0).has_value());
}

TEST(Options, IgnoreWhatKubernetesSetsForAServiceAndNothingElse) {
    const auto with = [](const std::string& name, const std::string& value) {
        return error_of({"--data-dir=d"}, {{"GAVELD_" + name, value}});
    };
    for (const std::string service : {"", "PEERS_"}) {
        for (const char* name :
             {"SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_HTTP_API", "PORT_7400_TCP",
              "PORT_7400_TCP_PROTO", "PORT_7400_TCP_PORT", "PORT_53_UDP_ADDR"}) {
            EXPECT_EQ(with(service + name, "1"), "no error");
        }
        EXPECT_EQ(with(service + "PORT", "tcp://10.0.0.9:7400"), "no error");
    }
    for (const char* name :
         {"PORT", "PEER_PORT", "INSECURE_LISTN", "SERVICE_TOKEN", "PORT_7400_TLS"}) {
        EXPECT_THAT(with(name, "7400"), HasSubstr("unknown option")) << name;
    }
}

TEST(Options, TakeListsOfMembers) {
    const ConfigFile file(
        "join = ['http://a:1', 'http://[::1]:2']\npeer-addresses = 'n1=a:3, n2=b:4'");
    const Options options = parse({"--config", file.path()})->options;

    EXPECT_EQ(options.join, (std::vector<Address>{{"a", 1}, {"::1", 2}}));
    EXPECT_EQ(options.peer_addresses.at("n2"), (Address{"b", 4}));
    EXPECT_THAT(error_of({"--join", "http://a:1,b:1"}), HasSubstr("comma-separated"));
    EXPECT_THAT(error_of({"--peer-addresses", "n1=a:1,n1=b:1"}), HasSubstr("'n1' is listed twice"));
    EXPECT_THAT(error_of({"--peer-addresses", "n1=0.0.0.0:1"}), HasSubstr("wildcard address"));
}

}  // namespace
}  // namespace gavel::daemon
