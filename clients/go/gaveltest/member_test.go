package gaveltest

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func TestEachMemberIsEmptyAndWritableAndStopsWithItsTest(t *testing.T) {
	t.Setenv("GAVEL_TOKEN_FILE", "no-such-file")
	t.Setenv("GAVELD_CONFIG", "no-such-file")
	for _, name := range []string{"first", "second"} {
		var member *Member
		if !t.Run(name, func(t *testing.T) {
			member = Start(t)
			if _, err := member.Client.Get(context.Background(), "k"); !errors.Is(err, gavel.ErrNotFound) {
				t.Fatal(err)
			}
			if _, err := member.Client.Put(context.Background(), "k", nil); err != nil {
				t.Fatal(err)
			}
		}) {
			return
		}
		if connection, err := net.Dial("tcp", strings.TrimPrefix(member.Endpoint, "http://")); err == nil {
			connection.Close()
			t.Fatal("the member still runs")
		}
	}
}

func TestAHistoryPreservesTheWhiteSpaceOfJSONValues(t *testing.T) {
	client, values := Start(t).Client, []string{" {\r\n\t\"n\": 1.10\n}\n", `""`, `"text"`, "null"}
	for _, value := range values {
		if _, err := client.Put(context.Background(), "k", []byte(value), gavel.ContentType("application/json")); err != nil {
			t.Fatal(err)
		}
	}
	changes, err := client.History(context.Background(), "k", 0)
	if err != nil || len(changes) != len(values) {
		t.Fatal(changes, err)
	}
	for i, change := range changes {
		if want := values[len(values)-1-i]; string(change.Value) != want || change.Time.IsZero() {
			t.Errorf("got %+v, want %q", change, want)
		}
	}
}
