package settings

import "testing"

var coinsByText = map[string]string{
	"0.05": "0.05", ".5@60_000": "0.5@60000", " 2 @ 3 ": "2@3",
	"": "", "0": "", "-1": "", "50%": "", "all": "", "0,05": "", "1@": "", "@5": "", "1@0": "", "1@-2": "", "1@2@3": "", "1@60,000": "",
}

func TestCoinsAreAQuantityWithAnOptionalPrice(t *testing.T) {
	for text, want := range coinsByText {
		if coins, err := parseCoins(text); (err != nil) != (want == "") || err == nil && coins.String() != want {
			t.Errorf("%q gives %s, %v; want %q", text, coins, err, want)
		}
	}
}

func FuzzCoins(f *testing.F) {
	for text := range coinsByText {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		coins, err := parseCoins(text)
		if err != nil {
			return
		}
		if again, err := parseCoins(coins.String()); err != nil || again.String() != coins.String() {
			t.Errorf("%q gives %s, and that gives %s, %v", text, coins, again, err)
		}
	})
}
