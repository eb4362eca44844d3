#include "core/membership/address_book.h"

#include <gmock/gmock.h>

namespace gavel::core {
namespace {

class AddressBookTest : public testing::Test {
protected:
    static Address on(const char* host) { return {host, 1}; }
    // Returns the host that the member advertises afterwards.
    std::string restart(ConfiguredAddresses given) {
        book = AddressBook(self, std::move(given), book.text());
        return book.own().host;
    }
    void remove_the_second() {
        book.follow(globals, 1);
        globals.epochs[0].members.pop_back();
        globals.removed.push_back({.id = 2});
        book.follow(globals, 1);
    }

    AddressBook::Self self{.name = "n1", .member = 1, .peer_address = "a:1"};
    statemachine::Globals globals{.epochs = {{.members = {{1, "n1", "a:1"}, {2, "n2", "b:1"}}}},
                                  .next_member = 3};
    AddressBook book{self, {.listen = on("a")}, ""};
};

TEST_F(AddressBookTest, FollowsTheListenerOnlyIfTheMemberWasDialledThere) {
    EXPECT_EQ(restart({.listen = on("c"), .initial_members = {{1, on("a")}}}), "c");
    EXPECT_EQ(restart({.listen = on("0.0.0.0")}), "c");
    EXPECT_EQ(restart({.listen = on("inner"), .advertise = on("outer")}), "outer");
    EXPECT_EQ(restart({.listen = on("other")}), "outer");
}

TEST_F(AddressBookTest, PrefersTheAdvertisedAddressAndKeepsTheOthersAsCandidates) {
    book.on_advertised(2, on("told"));
    book.on_reached(2, on("::2"));

    restart({.listen = on("a"), .by_name = {{"n2", on("given")}}});

    EXPECT_EQ(book.current_address(2, globals), on("told"));
    EXPECT_THAT(book.candidates(2, globals),
                testing::ElementsAre(on("::2"), on("told"), on("given"), on("b")));
}

TEST_F(AddressBookTest, NotifiesARemovedMemberForAWeek) {
    remove_the_second();
    restart({.listen = on("a")});

    book.follow(globals, 1 + AddressBook::notify_removed_ms);
    EXPECT_EQ(book.removed_to_notify(globals).at(2), on("b"));
    book.follow(globals, 2 + AddressBook::notify_removed_ms);
    EXPECT_TRUE(book.removed_to_notify(globals).empty());
}

TEST_F(AddressBookTest, NotifiesForAWeekARemovedMemberThatOnlyTheStateKnows) {
    globals.next_member = 5;
    globals.elapsed = 2 + AddressBook::notify_removed_ms;
    globals.removed = {{.id = 3, .peer_address = "c:1", .left_at = 1},
                       {.id = 4, .peer_address = "d:1", .left_at = 2}};
    book.follow(globals, 1);
    EXPECT_THAT(book.removed_to_notify(globals), testing::ElementsAre(testing::Pair(4, on("d"))));

    book.on_removal_acknowledged(4);
    book.follow(globals, 2);
    EXPECT_TRUE(book.removed_to_notify(globals).empty());

    AddressBook next_run({.member = 1}, {}, book.text());
    next_run.follow(globals, 3);
    EXPECT_TRUE(next_run.removed_to_notify(globals).empty());
}

TEST_F(AddressBookTest, DoesNotNotifyAMemberThatKnowsOfItsRemoval) {
    remove_the_second();

    book.on_removal_acknowledged(2);

    book.follow(globals, 2);
    EXPECT_TRUE(book.removed_to_notify(globals).empty());
}

TEST_F(AddressBookTest, TakesFromListsOnlyWhatHasChanged) {
    ConfiguredAddresses given{
        .listen = on("0.0.0.0"), .by_name = {{"n1", on("c")}}, .initial_members = {{1, on("a")}}};
    EXPECT_EQ(restart(given), "c");
    given.by_name.clear();
    EXPECT_EQ(restart(given), "c");
    given.listen = given.initial_members[1] = on("d");
    EXPECT_EQ(restart(given), "d");
    given.listen = on("e");
    EXPECT_EQ(restart(given), "e");
    EXPECT_EQ(restart(given), "e");
}

TEST_F(AddressBookTest, TakesANameAtItsFirstStartAndKeepsItOverANumber) {
    book = AddressBook(self, {.listen = on("a"), .by_name = {{"n1", on("name")}}}, "");

    EXPECT_EQ(restart({.listen = on("name")}), "name");
    EXPECT_EQ(restart({.listen = on("::2")}), "name");
    EXPECT_EQ(restart({.listen = on("other")}), "other");
    restart({.listen = on("localhost"), .advertise = on("localhost")});
    EXPECT_EQ(restart({.listen = on("::2")}), "::2");
}

TEST_F(AddressBookTest, OutlastsAStartOnLoopback) {
    EXPECT_EQ(restart({.listen = on("localhost")}), "a");
    EXPECT_EQ(restart({.listen = on("c")}), "c");
}

TEST_F(AddressBookTest, DoesNotNotifyAnInitialMemberThatLeftBeforeThisMemberJoined) {
    self = {.name = "n3", .member = 3, .peer_address = "c:1"};
    book = AddressBook(self, {.listen = on("c")}, "");
    book.follow(globals, 1);

    globals.epochs[0].members.back() = {3, "n3", "c:1"};
    globals.removed.push_back({.id = 2});
    globals.next_member = 4;
    book.follow(globals, 2);

    EXPECT_TRUE(book.removed_to_notify(globals).empty());
}

TEST_F(AddressBookTest, NotifiesAContactThatLeftBeforeTheFirstStateDespiteARestart) {
    self = {.name = "n3", .member = 3, .peer_address = "c:1", .contacts = "1=a:1,2=b:1"};
    book = AddressBook(self, {.listen = on("c")}, "");
    book.follow(globals, 1);
    restart({.listen = on("c")});

    globals.epochs[0].members.back() = {3, "n3", "c:1"};
    globals.removed.push_back({.id = 2});
    globals.next_member = 4;
    book.follow(globals, 2);
    EXPECT_THAT(book.removed_to_notify(globals), testing::ElementsAre(testing::Pair(2, on("b"))));

    book.on_removal_acknowledged(2);
    restart({.listen = on("c")});
    book.follow(globals, 3);
    EXPECT_TRUE(book.removed_to_notify(globals).empty());
}

TEST_F(AddressBookTest, PrefersTheRecordOfAnUnclaimedMemberToItsContact) {
    self.contacts = "2=typo:1";
    restart({.listen = on("a")});
    globals.claimable_from = 2;
    EXPECT_EQ(book.current_address(2, globals), on("b"));
    globals.epochs[0].members[1].incarnation = 9;
    EXPECT_EQ(book.current_address(2, globals), on("typo"));
}

TEST_F(AddressBookTest, DialsTheRecordedAddressOfARemovedMemberWhateverTheClockSays) {
    remove_the_second();
    globals.removed[0].peer_address = "new:1";

    book.follow(globals, 100 * AddressBook::notify_removed_ms);
    EXPECT_THAT(book.removed_to_notify(globals), testing::ElementsAre(testing::Pair(2, on("b"))));
    EXPECT_THAT(book.candidates(2, globals), testing::ElementsAre(on("new")));

    globals.elapsed = AddressBook::notify_removed_ms + 1;
    book.follow(globals, 1);
    EXPECT_TRUE(book.removed_to_notify(globals).empty());
}

}  // namespace
}  // namespace gavel::core
