// What a member takes from its host and its unit, so that all hosts can share one file.

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "daemon/config/help_text.h"
#include "daemon/config/parse_options.h"
#include "daemon/config/settings.h"
#include "daemon/startup/bootstrap.h"

namespace gavel::daemon {
namespace {

Options on_host(const std::string& host, const std::string& list) {
    return {.initial_cluster = list, .host_name = host, .peer_listen = {"0.0.0.0", 7500}};
}

std::string founder_on(const std::string& host, const std::string& list) {
    const auto identity = new_identity(on_host(host, list), 1);
    return identity ? identity->name : "none";
}

TEST(HostName, PicksTheInitialMemberOfThatName) {
    EXPECT_EQ(founder_on("H2.example.org", "h1=h2.lan:7500,h2=10.0.0.2:7500"), "h2");
}

TEST(HostName, OtherwisePicksTheOnlyInitialMemberWhoseAddressNamesIt) {
    EXPECT_EQ(founder_on("db", "a=web.lan:7500,b=db.lan:7500"), "b");
    EXPECT_EQ(founder_on("db.lan", "a=web:7500,b=db:7500"), "b");
    EXPECT_EQ(founder_on("db.east", "a=db.west:7500,b=db.east:7500"), "b");
    EXPECT_EQ(founder_on("db", "a=db.west:7500,b=db.east:7500"), "none");
    EXPECT_EQ(founder_on("10", "a=10.0.0.1:7500,b=web:7500"), "none");
}

TEST(HostName, GivesNameAndAddressToAHostThatJoinsWithTheInitialMembersFile) {
    Options options = on_host("H4.lan", "h1=h1.lan:7500,h2=h2.lan:7500");
    options.join = {{"h1.lan", 7400}};

    EXPECT_FALSE(is_founder(options));
    EXPECT_EQ(name_to_join_by(options), "h4");
    EXPECT_EQ(*own_peer_address(options), (Address{"H4.lan", 7500}));
}

TEST(ConfiguredAddresses, UseTheNamesOfTheInitialMembers) {
    const Options options = on_host("d", "a=a:1,b=b:1,c=c:1,d=d:1");

    const auto given = given_addresses(options, {.member = 3, .initial_cluster = "b=old:1,x=x:1"});

    EXPECT_EQ(given.initial_members,
              (std::map<statemachine::MemberNumber, Address>{{1, {"b", 1}}}));
}

TEST(ClientAddress, HasNoWildcard) {
    EXPECT_EQ(without_wildcard("https://0.0.0.0:7400", {"h1.lan", 7500}, "h1"),
              "https://h1.lan:7400");
    EXPECT_EQ(without_wildcard("http://[::]:7400", {"fd00::1", 7500}, "h1"),
              "http://[fd00::1]:7400");
    EXPECT_EQ(without_wildcard("http://0.0.0.0:7400", {"fd00::1", 7500}, "h1"), "http://h1:7400");
    EXPECT_EQ(without_wildcard("http://0.0.0.0:7400", {"127.0.0.1", 7500}, "h1"), "http://h1:7400");
    EXPECT_EQ(without_wildcard("http://10.0.0.1:7400", {"h1.lan", 7500}, "h1"),
              "http://10.0.0.1:7400");
}

class UnitsFolder : public testing::Test {
protected:
    UnitsFolder() { std::filesystem::create_directories(file_.parent_path()); }
    ~UnitsFolder() override { std::filesystem::remove_all(top_); }

    Result<Invocation, ConfigError> read() const {
        return parse_options({}, {{"STATE_DIRECTORY", "/var/lib/gavel"},
                                  {"CONFIGURATION_DIRECTORY", file_.parent_path()}});
    }
    const std::filesystem::path& file() const { return file_; }

private:
    std::filesystem::path top_ = testing::TempDir() + "units-folder-" + std::to_string(::getpid());
    std::filesystem::path file_ = top_ / "gavel/gaveld.toml";
};

TEST_F(UnitsFolder, MayLackTheFileButNotHoldALinkToNowhere) {
    EXPECT_TRUE(read());

    std::filesystem::create_symlink("nowhere", file());

    EXPECT_FALSE(read());
}

TEST_F(UnitsFolder, NamesTheEncodingOfAFileInUtf16) {
    std::ofstream(file()) << std::string("\xff\xfe#\0\n\0", 6);

    EXPECT_THAT(read().error().what, testing::HasSubstr("save it as UTF-8"));
}

TEST_F(UnitsFolder, TakesEachDefaultThatTheTemplateShows) {
    std::string text = config_template();
    for (const Setting& setting : settings()) {
        if (setting.name == "require-access" || setting.name == "socket-group") continue;
        const std::string line = "\n#" + setting.name + " = ";
        const std::size_t at = text.find(line);
        ASSERT_NE(at, std::string::npos) << setting.name;
        const bool shows_form = text.find(line + '"' + setting.value.type + '"') == at;
        if (!shows_form) text.erase(at + 1, 1);
    }
    std::ofstream(file()) << text;

    const auto invocation = read();

    ASSERT_TRUE(invocation) << invocation.error().what;
    EXPECT_EQ(invocation->options.socket, "/run/gavel/gaveld.sock");
    EXPECT_EQ(invocation->options.name, std::nullopt);
}

TEST_F(UnitsFolder, AdmitsOnlyRootAndOneGroupWithTheTemplate) {
    std::ofstream(file()) << config_template();

    const auto invocation = read();

    ASSERT_TRUE(invocation) << invocation.error().what;
    EXPECT_TRUE(invocation->options.access.is_required);
    EXPECT_EQ(invocation->options.access.socket_group, "gavel");
}

}  // namespace
}  // namespace gavel::daemon
