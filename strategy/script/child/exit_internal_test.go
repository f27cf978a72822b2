package child

import "testing"

func TestCrashesThatFollowFromTheMemoryLimitNameIt(t *testing.T) {
	const tooMuch = "it used more than 256 MB of memory"
	for stderr, want := range map[string]string{
		"runtime/cgo: pthread_create failed: Resource temporarily unavailable\n":                  tooMuch,
		"fatal error: runtime: out of memory\n":                                                   tooMuch,
		"SIGSEGV: segmentation violation\nPC=0x43563d m=6 sigcode=1 addr=0x0\n":                   tooMuch,
		"SIGSEGV: segmentation violation\nPC=0x43563d m=6 sigcode=1 addr=0x7f10\n":                "",
		"panic: nil pointer\n[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x4]\n": "",
	} {
		if got := exitOf(nil, stderr, 256<<20).Exceeded; got != want {
			t.Errorf("%q: reason %q, want %q", stderr, got, want)
		}
	}
}
