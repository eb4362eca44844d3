package gavel

import "testing"

func TestAnEmptyOrNegativeOptionIsRefused(t *testing.T) {
	for _, option := range []ClientOption{JWTFile(""), ClusterFingerprint("")} {
		if _, err := NewWithOptions(Settings{}, option); asError(err).Code != "bad-argument" {
			t.Error(err)
		}
	}
	if _, err := newMock(t).Acquire(background, "deploy", Timeout(-1)); asError(err).Code != "bad-argument" {
		t.Error(err)
	}
}

func TestAZoneKeepsItsCaseAndIsNotPartOfTheHost(t *testing.T) {
	for _, text := range []string{"[FE80::7%Net0]", "https://[fe80::7%25Net0]:7400"} {
		if got, err := parseEndpoint(text, true); err != nil || got.host != "fe80::7" || got.address != "[fe80::7%Net0]:7400" {
			t.Error(got, err)
		}
	}
}
