// The pages' commands are run, and print what the pages show.

#include <gmock/gmock.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <regex>
#include <set>
#include <sstream>

#include "tests/cluster/reader.h"
#include "tests/cluster/undecodable.h"
#include "tests/support/paths.h"

namespace gavel::test {
namespace {

namespace fs = std::filesystem;

struct Section {
    std::string page{};
    std::string heading{};  // Empty: the whole page.

    bool operator==(const Section&) const = default;
};
void PrintTo(const Section& section, std::ostream* out) {
    *out << section.page << ' ' << section.heading;
}

// Their sections go on from each other: read from beginning to end. Of every other page each
// section is read by itself, against a cluster that is new.
const std::set<std::string> in_one_piece{"docs/git.md", "docs/http-api.md",
                                         "docs/secure-cluster.md", "docs/sign-in.md",
                                         "docs/tutorial.md"};

// Sections that another test reads. tests/e2e/docs/test_tutorials.py runs the tutorials,
// tests/e2e/access/test_sign_in.py the page on signing in, and tests/system/cli the one on git.
const std::vector<Section> read_elsewhere{
    {"README.md", "## Quick start"}, {"docs/cli.md", "## Playground"}, {"docs/git.md", ""},
    {"docs/secure-cluster.md", ""},  {"docs/sign-in.md", ""},          {"docs/tutorial.md", ""}};

struct Untyped {
    std::string page{};
    std::string begins{};  // Its first line.
    std::string why{};
};
void PrintTo(const Untyped& untyped, std::ostream* out) {
    *out << untyped.page << ": " << untyped.begins << "  (" << untyped.why << ')';
}

// Every ```sh block, with the test that runs it or the reason why none does.
const std::vector<Untyped> untyped{
    {"README.md", "scripts/quickstart ", "tests/e2e/docs takes the tour"},
    {"docs/access.md", "gavel access enable", "tests/system/procedures types it"},
    {"docs/access.md", "GAVEL_TOKEN_FILE=", "tests/system/procedures types it"},
    {"docs/access.md", "gavel access status", "tests/system/procedures types it"},
    {"docs/access.md", "(umask 077; ", "tests/system/procedures types it"},
    {"docs/access.md", "gavel --token-file ci.token token rotate",
     "tests/e2e/access/test_cli.py rotates so"},
    {"docs/access.md", "gavel policy set teams ", "tests/e2e/access types it"},
    {"docs/backup.md", "age-keygen ", "tests/e2e/operations encrypts and decrypts so"},
    {"docs/backup.md", "systemctl disable ", "tests/system/procedures stops members so"},
    {"docs/backup.md", "gaveld recover --backup ", "tests/e2e/docs restores a secure cluster so"},
    {"docs/backup.md", "mkdir -p /run/gavel",
     "needs hosts; tests/e2e/docs starts the member on loopback"},
    {"docs/backup.md", "gavel identity set admin ", "docs/access.md has the same command"},
    {"docs/backup.md", "gavel member invite ", "tests/e2e/access invites members so"},
    {"docs/backup.md", "mkdir -p /run/gavel",
     "needs hosts; docs/secure-cluster.md joins on loopback"},
    {"docs/backup.md", "gavel wait cluster ", "needs systemd; other pages run both gavel commands"},
    {"docs/consul.md", "gaveld --consul-listen ", "tests/e2e/consul starts members so"},
    {"docs/containers.md", "scripts/package", "tests/system/packages builds both"},
    {"docs/containers.md", "gavel init dev ", "tests/system/packages types it"},
    {"docs/containers.md", "gavel init k8s ", "tests/system/packages types it"},
    {"docs/containers.md", "for pod in ", "tests/system/packages types it"},
    {"docs/containers.md", "gavel --cluster k8s ", "tests/system/packages types it"},
    {"docs/deploy.md", "gavel init prod n1=", "tests/system/procedures types it"},
    {"docs/deploy.md", "gavel cert member n1 ", "tests/system/procedures types it"},
    {"docs/deploy.md", "gaveld --config ", "tests/system/procedures types it"},
    {"docs/deploy.md", "gavel init prod default=", "tests/system/procedures types it"},
    {"docs/deploy.md", "GAVELD_NAME=n1", "tests/system/procedures writes that file"},
    {"docs/install.md", "sudo apt install ", "tests/system/procedures types it"},
    {"docs/install.md", "scripts/setup ", "tests/system/packages/slow types it"},
    {"docs/membership.md", "gavel --cluster prod ", "tests/system/procedures types it"},
    {"docs/migrating.md", "gavel import consul http",
     "tests/system/consul imports from real services"},
    {"docs/model/README.md", "docs/model/check ", "needs spin"},
    {"docs/monitoring.md", "journalctl ", "tests/system/procedures types it"},
    {"docs/sign-in.md", "gavel identity set deploy ", "would contact GitHub"},
    {"docs/sign-in.md", "gavel issuer set gitlab ", "would contact GitLab"},
    {"docs/sign-in.md", "gavel issuer rm gitlab ", "needs the issuer for GitLab"},
    {"docs/performance.md", "cmake --preset release", "builds"},
    {"docs/performance.md", "bench/compare ", "a benchmark"},
    {"docs/performance.md", "bench/breadth", "a benchmark"},
    {"docs/performance.md", "bench/history ", "a benchmark"},
    {"docs/performance.md", "bench/compare ", "a benchmark"},
    {"docs/performance.md", "bench/sustained freeze", "a benchmark"},
    {"docs/performance.md", "bench/sustained plain-keys", "a benchmark"},
    {"docs/performance.md", "bench/sustained fleet", "a benchmark"},
    {"docs/performance.md", "bench/tls", "a benchmark"},
    {"docs/performance.md", "bench/access ", "a benchmark"},
    {"docs/performance.md", "bench/compare ", "a benchmark"},
    {"docs/performance.md", "bench/neighbours ", "a benchmark"},
    {"docs/recovery.md", "systemctl disable ", "tests/system/procedures types it"},
    {"docs/recovery.md", "mv /var/lib/gavel ", "tests/system/procedures types it"},
    {"docs/security.md", "gavel cert ca", "tests/system/procedures types it"},
    {"docs/security.md", "gaveld --name n1 ", "tests/system/procedures types it"},
    {"docs/security.md", "export GAVEL_ENDPOINTS=", "tests/system/procedures types it"},
    {"docs/security.md", "sudo install ", "tests/system/procedures types it"},
    {"docs/security.md", "curl --unix-socket ", "tests/system/procedures types it"},
    {"docs/security.md", "gavel cert member n1 --renew", "tests/e2e/tls renews certificates so"},
    {"docs/testing.md", "gavel-sim --seed 146 ", "test_seeds.py runs them"},
    {"docs/testing.md", "tests/simulation/prove ", "takes hours; test_prove.py tests it"},
    {"docs/tutorial.md", "scripts/setup ", "installs and builds"},
    {"docs/upgrade.md", "sudo gaveld-restart ", "tests/system/procedures types it"},
    {"docs/upgrade.md", "gavel restart ", "tests/e2e/operations runs it"},
    {"tests/conformance/levels/README.md", "pytest-3 ", "runs tests"},
    {"tests/fuzz/README.md", "tests/fuzz/run ", "builds and fuzzes, for minutes"},
    {"tests/mutations/README.md", "tests/mutations/run ", "builds a copy, for minutes"},
};

std::vector<std::string> pages() {
    std::vector<std::string> found;
    for (const fs::path folder :
         {"", "docs", "docs/model", "tests/conformance/levels", "tests/fuzz", "tests/mutations"}) {
        for (const auto& file : fs::directory_iterator(source_folder() / folder)) {
            if (file.path().extension() != ".md") continue;
            found.push_back((folder / file.path().filename()).string());
        }
    }
    std::ranges::sort(found);
    return found;
}

std::string text_of(const std::string& page) { return contents(source_folder() + '/' + page); }

// Every section that has commands.
std::vector<Section> sections() {
    std::vector<Section> found;
    for (const auto& page : pages()) {
        const std::string text = text_of(page);
        if (in_one_piece.contains(page)) {
            found.push_back({page, ""});
            continue;
        }
        std::istringstream stream(text);
        for (std::string line; std::getline(stream, line);) {
            if (!line.starts_with("## ") || examples(text, line).empty()) continue;
            found.push_back({page, line});
        }
    }
    return found;
}

std::vector<Section> read_here() {
    auto all = sections();
    std::erase_if(all,
                  [](const Section& each) { return std::ranges::count(read_elsewhere, each) > 0; });
    return all;
}

// So that revisions are larger than the numbers of members, as on the page.
void put_five_times(Cluster& cluster) {
    auto client = cluster.client(0);
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(client.call("PUT", "/v1/config/a", "x").ok());
}

void stop_the_third(Cluster& cluster) {
    cluster.signal(2, SIGTERM);
    EXPECT_EQ(cluster.wait(2, 20s), 0);
}

// 42 keys, a session with a lock; then the disks of two are gone while the third one, which leads,
// takes one command more.
void lose_a_majority(Cluster& cluster) {
    auto client = cluster.client(2);
    EXPECT_TRUE(client.call("POST", "/v1/leader", R"({"member_id":3})").ok());
    for (int key = 0; key < 41; ++key) {
        EXPECT_TRUE(client.call("PUT", "/v1/config/k" + std::to_string(key), "x").ok());
    }
    EXPECT_EQ(client.call("PUT", "/v1/locks/a", acquire_body(open_session(client))).status, 201);
    for (const std::size_t lost : {0U, 1U}) {
        cluster.kill(lost);
        fs::remove_all(cluster.folder() / ("n" + std::to_string(lost + 1)));
    }
    EXPECT_FALSE(client.call("PUT", "/v1/config/app/motd", "last words", {}, 2s).ok());
    cluster.kill(2);
    fs::rename(cluster.folder() / "n3", cluster.folder() / "gavel-old");
}

void stop_at_a_slot(Cluster& cluster) {
    EXPECT_TRUE(cluster.client(0).call("PUT", "/v1/config/app/motd", "hello").ok());
    choose_undecodable(cluster);
}

// What a page's text says that has happened, or happens on the way.
void prepare(const Section& section, Reader& reader) {
    if (section.heading == "## When no member can decode a command") {
        stop_at_a_slot(reader.cluster());
    } else if (section.page == "docs/recovery.md") {
        lose_a_majority(reader.cluster());
    }
    if (section.page == "docs/recipes.md") put_five_times(reader.cluster());
    if (section.heading == "## Run gavel doctor") {
        reader.let_the_first_lead();
        reader.before("gavel doctor", stop_the_third);
    }
    if (section.heading == "## Remove a member" ||
        section.heading == "## Promote, demote, replace") {
        reader.let_the_first_lead();
        reader.let_a_fourth_vote();
    }
}

class Page : public testing::TestWithParam<Section> {};

TEST_P(Page, ShowsWhatItsCommandsPrint) {
    Reader reader;
    prepare(GetParam(), reader);
    reader.read(GetParam().page, GetParam().heading);
}

std::string name_of(const testing::TestParamInfo<Section>& info) {
    std::string name;
    for (const char c : fs::path(info.param.page).stem().string() + info.param.heading) {
        if (std::isalnum(static_cast<unsigned char>(c))) {
            name += c;
        } else if (!name.ends_with('_')) {
            name += '_';
        }
    }
    return name;
}

INSTANTIATE_TEST_SUITE_P(All, Page, testing::ValuesIn(read_here()), name_of);

TEST(Pages, HaveNoCommandThatNobodyRuns) {
    std::size_t commands = 0;
    for (const auto& page : pages()) commands += examples(text_of(page)).size();
    std::size_t in_sections = 0;
    for (const auto& [page, heading] : sections()) {
        in_sections += examples(text_of(page), heading).size();
    }
    EXPECT_EQ(commands, in_sections) << "a command stands before the first section of its page";
    for (const auto& each : read_elsewhere) {
        EXPECT_FALSE(examples(text_of(each.page), each.heading).empty()) << each.heading;
    }
}

TEST(Pages, HaveOnlyFencedBlocksAndPromptsOnlyInConsoleBlocks) {
    const auto has_prompt = [](const std::string& line) { return line.starts_with("$ "); };
    for (const auto& page : pages()) {
        for (const auto& block : code_blocks(text_of(page))) {
            SCOPED_TRACE(page + ':' + std::to_string(block.line));
            EXPECT_NE(block.language, "") << "use a fence that names the language";
            EXPECT_THAT(block.language, testing::Not(testing::AnyOf("bash", "shell"))) << "use sh";
            ASSERT_FALSE(block.lines.empty());
            if (block.language == "console") {
                EXPECT_TRUE(has_prompt(block.lines.front())) << "start with a command";
            } else {
                EXPECT_TRUE(std::ranges::none_of(block.lines, has_prompt)) << "use console";
            }
        }
    }
}

TEST(Pages, HaveNoBlockOfCommandsThatIsNotTyped) {
    std::vector<Untyped> left = untyped;
    for (const auto& page : pages()) {
        for (const auto& block : code_blocks(text_of(page))) {
            if (block.language != "sh" || block.lines.empty()) continue;
            const auto known = std::ranges::find_if(left, [&](const Untyped& each) {
                return each.page == page && block.lines.front().starts_with(each.begins);
            });
            EXPECT_NE(known, left.end())
                << page << ':' << block.line << ": " << block.lines.front()
                << "\nis neither in a console block, and run, nor in the list of what is not";
            if (known != left.end()) left.erase(known);
        }
    }
    EXPECT_THAT(left, testing::IsEmpty()) << "stand on no page any more";
}

TEST(Readme, WatchRunsItsCommand) {
    Reader reader;
    reader.read("README.md", "## Quick start");
    const auto reloads = reader.cluster().folder() / "reloads";
    EXPECT_TRUE(eventually([&] { return contents(reloads) == "reload web\n"; }));
}

// What of a text of `forms` is shown, and what of a printed one stands in its place.
std::map<std::string, std::string> in_place_of(const std::string& shown, const std::string& printed,
                                               std::initializer_list<const char*> forms) {
    std::map<std::string, std::string> found;
    for (const auto* form : forms) {
        const std::regex regex(form);
        std::sregex_iterator one(shown.begin(), shown.end(), regex), end;
        std::sregex_iterator other(printed.begin(), printed.end(), regex);
        for (; one != end && other != end; ++one, ++other) found[(*one)[1]] = (*other)[1];
    }
    return found;
}

std::string with(const std::map<std::string, std::string>& known, const std::string& text) {
    std::string told;
    for (std::size_t at = 0; at < text.size();) {
        const auto here = std::ranges::find_if(known, [&](const auto& each) {
            return text.compare(at, each.first.size(), each.first) == 0;
        });
        told += here != known.end() ? here->second : text.substr(at, 1);
        at += here != known.end() ? here->first.size() : 1;
    }
    return told;
}

TEST(CliPage, ShowsWhatThePlaygroundPrintsAndLeavesNothingBehind) {
    const auto all = examples(contents(source_folder() + "/docs/cli.md"), "## Playground");
    ASSERT_EQ(all.size(), 2U);
    const std::string output = ::testing::TempDir() + "playground" + std::to_string(::getpid());
    const auto printed = [&] { return contents(output + ".out"); };
    const auto path = std::filesystem::path(program("gavel")).parent_path().string();
    Process playground(
        {"/bin/bash", "-c", "PATH=" + path + ":$PATH; exec 2>&1; exec " + all[0].command}, output);
    ASSERT_TRUE(eventually([&] { return printed().ends_with("Ctrl-C to stop\n"); }, 40s))
        << printed();

    const auto known =
        in_place_of(all[0].shown, printed(), {R"(:(\d{5}))", R"( (\d+)\n)", R"( (/\S+))"});
    const auto folder = known.at("/tmp/gavel-playground-xK3b1c");
    EXPECT_TRUE(std::filesystem::is_directory(folder));
    EXPECT_TRUE(Story().matches(with(known, all[0].shown), printed())) << printed();
    const std::string before = printed();
    Process({"/bin/bash", "-c", with(known, all[1].command)}, output).wait(10s);
    EXPECT_TRUE(eventually([&] { return printed() == before + with(known, all[1].shown); }))
        << printed();
    Client client(std::stoi(known.at("40125")));
    EXPECT_TRUE(eventually([&] { return client.call("PUT", "/v1/config/a", "x").ok(); }))
        << "the others go on";

    playground.signal(SIGINT);
    EXPECT_EQ(playground.wait(20s), 0);
    EXPECT_FALSE(std::filesystem::exists(folder));
    for (const auto* pid : {"4711", "4712", "4713"}) {
        EXPECT_NE(::kill(std::stoi(known.at(pid)), 0), 0) << pid << " of the page still runs";
    }
    for (const auto* end : {".out", ".err"}) std::filesystem::remove(output + end);
}

}  // namespace
}  // namespace gavel::test
