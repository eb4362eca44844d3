#include "cli/client/destination.h"

#include <gmock/gmock.h>

#include <string>

#include "tests/support/scratch_file.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using testing::HasSubstr;

constexpr const char* two_clusters = R"(default = "lab"
[clusters.lab]
endpoints = "l1, l2:1"
[clusters.prod]
endpoints = ["p1", "http://p2"]
ca = "/ca.crt"
cert = "~/me.crt"
cert-key = "me.key"
)";

// Returns the endpoints separated by spaces, or the error.
std::string chosen_by(const std::string& text, const Target& flags, const Target& variables = {}) {
    const gavel::test::ScratchFile file(text);
    try {
        std::string all;
        for (const Endpoint& each :
             find_destination(flags, variables, {.clusters_file = file.path()}).endpoints)
            all += (all.empty() ? "" : " ") + each.url();
        return all;
    } catch (const CommandFailure& failure) {
        return failure.message;
    }
}

TEST(Target, FlagsWinOverVariablesAndThoseOverTheDefault) {
    const std::string prod = "https://p1:7400 http://p2:7400";
    EXPECT_EQ(chosen_by(two_clusters, {}), "http://l1:7400 http://l2:1");
    EXPECT_EQ(chosen_by(two_clusters, {}, {.cluster = "prod"}), prod);
    EXPECT_EQ(chosen_by(two_clusters, {}, {.endpoints = {"v"}}), "http://v:7400");
    EXPECT_EQ(chosen_by(two_clusters, {.cluster = "prod"}, {{"v"}, "lab"}), prod);
    EXPECT_EQ(chosen_by("", {}), "http://127.0.0.1:7400");
}

TEST(Target, TwoVariablesThatDisagreeAreRefused) {
    EXPECT_THAT(chosen_by(two_clusters, {}, {{"v"}, "prod"}), HasSubstr("are both set"));
}

TEST(Target, FilesGoToTheirOwnClusterOnly) {
    EXPECT_EQ(chosen_by(two_clusters, {.endpoints = {"f"}}, {.cluster = "prod"}), "http://f:7400");
    EXPECT_EQ(chosen_by(two_clusters, {{"f"}, "prod"}), "https://f:7400");
    EXPECT_EQ(chosen_by(two_clusters, {.cluster = "lab"}, {.tls = {"ca", "cert"}}),
              "http://l1:7400 http://l2:1");
}

TEST(Target, AnEndpointNeedsNoValidFile) {
    EXPECT_EQ(chosen_by("broken", {.endpoints = {"f"}}), "http://f:7400");
    EXPECT_EQ(chosen_by("broken", {}, {.endpoints = {"v"}}), "http://v:7400");
    EXPECT_THAT(chosen_by("broken", {}), HasSubstr(":1: "));
}

TEST(Target, AnUnknownNameListsTheKnownOnes) {
    EXPECT_THAT(chosen_by(two_clusters, {.cluster = "Prod"}),
                HasSubstr("; defined clusters: lab, prod"));
    EXPECT_THAT(
        test::text_or_failure([] { return find_destination({.cluster = "a"}, {}, {}).cluster; }),
        HasSubstr("HOME or XDG_CONFIG_HOME must be set"));
}

TEST(Target, TheWorkingDirectoryChoosesNoFile) {
    EXPECT_EQ(search_paths_of("/h", "/c").clusters_file, "/c/gavel/config.toml");
    EXPECT_EQ(search_paths_of("/h", "c").clusters_file, "/h/.config/gavel/config.toml");
    EXPECT_EQ(search_paths_of("h", "").clusters_file, "");
}

TEST(NamedClusters, PathsCountFromTheFileAndFromHome) {
    const gavel::test::ScratchFile file(two_clusters);
    const std::string& path = file.path();
    const TlsFiles files = read_named_clusters(path, "/h").by_name.at("prod").tls;
    EXPECT_EQ(files.authorities, "/ca.crt");
    EXPECT_EQ(files.certificate, "/h/me.crt");
    EXPECT_EQ(files.key, path.substr(0, path.rfind('/')) + "/me.key");
}

TEST(NamedClusters, AreReadAsEditorsSaveThem) {
    const std::string text = "[clusters.a]\r\n\tendpoints = [ ' h ' ]  \r\n";
    for (const std::string& saved : {text, "\xEF\xBB\xBF" + text}) {
        EXPECT_EQ(chosen_by(saved, {.cluster = "a"}), "http://h:7400");
    }
}

TEST(NamedClusters, AMistakeIsNamedWithItsLine) {
    const std::string sound = "[clusters.a]\nendpoints = 'h'\n";
    for (const auto& [text, words] : std::vector<std::pair<std::string, std::string>>{
             {"\xFF\xFE" + sound, "is not UTF-8 text"},
             {sound + "CA = 'x'", ":3: 'CA' is not a valid setting here; did you mean 'ca'?"},
             {sound + "default = 'a'", ":3: default must come before"},
             {sound + "ca = 1", ":3: ca must be a file name"},
             {sound + "cert = '-----BEGIN PRIVATE KEY-----'", ":3: cert must be a file name"},
             {sound + "cert-key = 'k'", ":1: cert-key requires cert"},
             {"default = 'b'\n" + sound, ":1: default must name a cluster"},
             {"[cluster.a]", ":1: 'cluster' is not a valid setting here; did you mean 'clusters'?"},
             {"[clusters]\nendpoints = 'h'", ":2: expected a [clusters.NAME]"},
             {"[clusters.'a b']", ":1: a cluster name must be"},
             {"[clusters.a]", ":1: this cluster has no endpoints"},
             {"[clusters.a]\nendpoints = []", ":2: endpoints must be a string"},
             {"[clusters.a]\nendpoints = [7400]", ":2: endpoints must be a string"},
             {"[clusters.a]\nendpoints = ['h',\n'/s']",
              ":3: '/s' is not a valid endpoint: expected a URL such as unix:"},
             {"default = lab", ":1: invalid value; strings need straight quotes"},
             {"[clusters.a]\nendpoints = 'ftp://h'", ":2: 'ftp://h' is not a valid endpoint"},
             {std::string(4'097, '.'), "more than 4096 dots"},
             {std::string((64 << 10) + 1, '\n'), "larger than 64"}}) {
        EXPECT_THAT(chosen_by(text, {}), HasSubstr(words));
    }
}

}  // namespace
}  // namespace gavel::cli
