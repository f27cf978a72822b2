package worker

import (
	"io/fs"
	"math"
	"os"
	"path"
	"strconv"
	"strings"
)

// availableMemory returns the number of bytes that the machine and the node's control group have left. It needs Linux.
func availableMemory() uint64 { return availableIn(os.DirFS("/")) }

func availableIn(root fs.FS) uint64 {
	available := uint64(math.MaxUint64)
	if kilobytes, ok := numberAfter(root, "proc/meminfo", "MemAvailable:"); ok {
		available = kilobytes << 10
	}
	group := path.Join("sys/fs/cgroup", wordAfter(root, "proc/self/cgroup", "0::"))
	if limit, ok := numberAfter(root, group+"/memory.max", ""); ok {
		used, _ := numberAfter(root, group+"/memory.stat", "anon ") // without cached files, which the kernel can drop
		available = min(available, max(limit, used)-used)
	}
	return available
}

// wordAfter returns the word after the prefix in the first line of a file that has it, or an empty string.
func wordAfter(root fs.FS, name, prefix string) string {
	text, _ := fs.ReadFile(root, name) // other systems lack the file
	for line := range strings.Lines(string(text)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			word, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			return word
		}
	}
	return ""
}

func numberAfter(root fs.FS, name, prefix string) (n uint64, ok bool) {
	n, err := strconv.ParseUint(wordAfter(root, name, prefix), 10, 64)
	return n, err == nil
}
