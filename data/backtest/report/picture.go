package report

import (
	"bytes"
	_ "embed" // the template of pictures
	"fmt"
	"html/template"
	"io"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// maxPictureOrders is the maximum number of orders in a picture. More would overlap.
const maxPictureOrders = 1000

// Picture draws the price and the first 1000 orders of a backtest: a line at the price of each order
// for the time in which it was open, and a mark where it was filled.
type Picture struct {
	Result backtest.Result
	Symbol exchange.Symbol
	orders []exchange.Order
}

// Add adds an order in its last state. It ignores orders after the first 1000.
func (p *Picture) Add(o exchange.Order) {
	if len(p.orders) < maxPictureOrders {
		p.orders = append(p.orders, o)
	}
}

//go:embed picture.svg
var pictureText string

// SVG writes the picture as an SVG document.
func (p *Picture) SVG(w io.Writer) error {
	t, err := template.New("picture").Parse(pictureText)
	if err == nil {
		err = t.Execute(w, p.chart())
	}
	if err != nil {
		return fmt.Errorf("picture: %w", err)
	}
	return nil
}

// The size of a picture in its template, and the height of its title in a stack.
const pictureWidth, pictureHeight, titleHeight = 760, 300, 30

// StackSVG writes the pictures as one SVG document, one below the other, each under its title. A single picture is written
// as it is.
func StackSVG(w io.Writer, pictures []Picture) error {
	if len(pictures) == 1 {
		return pictures[0].SVG(w)
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="system-ui, sans-serif">`+"\n",
		pictureWidth, len(pictures)*(titleHeight+pictureHeight))
	for i := range pictures {
		top := i*(titleHeight+pictureHeight) + titleHeight
		fmt.Fprintf(&b, `<text x="70" y="%d" font-size="14" font-weight="bold">%s</text>`+"\n", top-8, template.HTMLEscapeString(pictures[i].title()))
		fmt.Fprintf(&b, `<svg y="%d" width="%d" height="%d">`+"\n", top, pictureWidth, pictureHeight)
		if err := pictures[i].SVG(&b); err != nil {
			return err
		}
		b.WriteString("</svg>\n")
	}
	b.WriteString("</svg>\n")
	_, err := b.WriteTo(w)
	return err
}

func (p *Picture) title() string {
	return fmt.Sprintf("%s: orders of the strategy %s", p.Symbol.Name, p.Result.Settings.Strategy)
}

func (p *Picture) chart() chart {
	r := &p.Result
	var values []float64
	for _, point := range r.Curve {
		values = append(values, point.Close.Decimal().InexactFloat64())
	}
	for i := range p.orders {
		values = append(values, orderPrice(&p.orders[i]).InexactFloat64())
	}
	f := frameOf(r.From, r.To, values...)
	var price []spot
	for i, point := range r.Curve {
		price = append(price, spot{f.x(point.Time), f.y(values[i])})
	}
	open, filled := make(map[exchange.Side]string), make(map[exchange.Side][]spot)
	for i := range p.orders {
		o := &p.orders[i]
		y, end := f.y(values[len(r.Curve)+i]), r.To
		if o.Status.Done() {
			end = o.UpdateTime
		}
		open[o.Side] += line([]spot{{f.x(o.Time), y}, {f.x(end), y}}, false)
		if o.Status == exchange.Filled {
			filled[o.Side] = append(filled[o.Side], spot{f.x(end), y})
		}
	}
	return chart{
		Title: p.title(),
		Unit:  p.Symbol.QuoteAsset, Values: f.valueLabels(""), Times: f.timeLabels(),
		Series: []series{
			{Class: "price", Path: line(price, false)},
			{Class: "buy", Path: open[exchange.Buy]},
			{Class: "sell", Path: open[exchange.Sell]},
			{Class: "buy fill", Path: dots(filled[exchange.Buy])},
			{Class: "sell fill", Path: dots(filled[exchange.Sell])},
		},
	}
}

// orderPrice returns the price at which an order is drawn: its limit price, or else its average fill price,
// or else its stop price.
func orderPrice(o *exchange.Order) decimal.Decimal {
	switch {
	case o.Type.HasPrice():
		return o.Price
	case o.ExecutedQuantity.Sign() > 0:
		return exchange.AveragePrice(o.QuoteQuantity, o.ExecutedQuantity)
	default:
		return o.StopPrice
	}
}
