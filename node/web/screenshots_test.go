package web_test

import (
	"bytes"
	"cmp"
	"flag"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hedgehog/node/web/browsertest"
)

var (
	pictures = flag.String("screenshots", "", "make the pictures of the manual in `DIR`")
	trading  = flag.Duration("screenshots-after", 3*time.Minute, "let the cluster trade for this long before")
)

// TestScreenshots makes the pictures of the manual. It runs the cluster of "make cluster" on other ports, with the
// program that the variable HEDGEHOG names.
func TestScreenshots(t *testing.T) {
	if *pictures == "" {
		t.Skip("for make screenshots")
	}
	t.Setenv("CLUSTER_DIR", t.TempDir())
	t.Setenv("EXCHANGE_PORT", "19290")
	t.Setenv("HTTP_PORT", "18280")
	t.Setenv("GOSSIP_PORT", "17739")
	run := func(command *exec.Cmd) {
		t.Helper()
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, output)
		}
	}
	const cluster = "../../deploy/local/cluster.sh"
	taken := t.TempDir()
	script := browsertest.Script(t.Context(), t, ".", "screenshots.mjs", "http://127.0.0.1:18281/", taken)
	run(exec.Command(cluster, "boot"))
	defer run(exec.Command(cluster, "stop"))
	time.Sleep(*trading) // so that there are positions to show
	run(script)

	if err := os.MkdirAll(*pictures, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"overview.png", "results.png", "symbol.png", "workbench.png"} {
		if err := shrink(filepath.Join(taken, name), filepath.Join(*pictures, name)); err != nil {
			t.Error(err)
		}
	}
}

// shrink copies a PNG file with at most 256 colours, which takes about a third of the space.
func shrink(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	full, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		return err
	}
	small := image.NewPaletted(full.Bounds(), paletteOf(full))
	draw.Draw(small, small.Rect, full, image.Point{}, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small); err != nil {
		return err
	}
	return os.WriteFile(to, out.Bytes(), 0o644)
}

// paletteOf returns up to 256 colours of a picture. It takes frequent colours first, and skips those that are near one
// that it has. Rare colours, such as that of a warning, are thus kept.
func paletteOf(picture image.Image) color.Palette {
	pixels := make(map[color.RGBA]int)
	for y := range picture.Bounds().Dy() {
		for x := range picture.Bounds().Dx() {
			pixels[color.RGBAModel.Convert(picture.At(x, y)).(color.RGBA)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(pixels), func(a, b color.RGBA) int { return cmp.Compare(pixels[b], pixels[a]) })
	square := func(a, b uint8) int { return (int(a) - int(b)) * (int(a) - int(b)) }
	for near := 1; ; near++ {
		var palette color.Palette
		for _, c := range colours {
			has := slices.ContainsFunc(palette, func(other color.Color) bool {
				o := other.(color.RGBA)
				d := square(c.R, o.R) + square(c.G, o.G) + square(c.B, o.B)
				return d < near*near
			})
			if !has {
				palette = append(palette, c)
			}
			if len(palette) > 256 {
				break
			}
		}
		if len(palette) <= 256 {
			return palette
		}
	}
}
