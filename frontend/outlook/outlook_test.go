package outlook

import "testing"

const everything = "cert_ends=1,cert_expired=true,no_links=true,databases=2,memory=3,needs_password=true,bad_auth=true"

func TestLaterFieldsAreSkipped(t *testing.T) {
	want := Outlook{
		Expiry: Expiry{1, true, true}, Databases: 2, MemoryBytes: 3, NeedsPassword: true, BadPrimaryauth: true,
	}
	if got := Parse("later=1," + everything + ",,x"); got != want || got.String() != everything {
		t.Errorf("got %v", got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(everything)
	f.Add("settings=1f//x/ffffffff")
	f.Fuzz(func(t *testing.T, text string) {
		if o := Parse(text); Parse(o.String()) != o {
			t.Errorf("%v changes when it is read again", o)
		}
	})
}
