#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "bench/bound/member.h"

int main(int count, char** words) {
    try {
        const std::vector<std::string> given(words + 1, words + count);
        const auto port = [&given](std::size_t at) {
            return static_cast<std::uint16_t>(std::stoul(given.at(at)));
        };
        gavel::bound::Member({.number = static_cast<std::uint32_t>(std::stoul(given.at(0))),
                              .port = port(1),
                              .leaders_port = port(2),
                              .journal = given.at(3)})
            .run();
    } catch (const std::exception&) {
        std::fputs("usage: gavel-bound 0|1|2 PORT LEADERS_PORT JOURNAL; bench/compare starts it\n",
                   stderr);
        return 2;
    }
}
