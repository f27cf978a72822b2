package top

import (
	"context"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// model is the screen. Only bubbletea's goroutine uses it.
type model struct {
	*state
	watch func(topics []string) // subscribes to topics
	call  func(request) tea.Cmd // runs a request in its own goroutine
	now   time.Time             // as of the last tick

	width, height int
	view          screenView
	cursor        position
	firstNode     int // first visible node
	firstSymbol   int // first visible symbol
	scrolledBack  int // number of events that are scrolled off the end
	filter        string
	prompt        prompt // nil if none is open
	message       string // result of the last action
	failed        bool   // the message is an error
	busy          bool   // an action is running
	watched       string // current topics
}

// screenView is what the screen shows.
type screenView int

const (
	overview screenView = iota
	eventLog
	help
)

// position is the cursor's position: a node or a symbol, by name, because rows come and go.
type position struct {
	onNode bool
	name   string
}

// tickMsg is sent every second.
type tickMsg time.Time

// actionDoneMsg is the result of an action.
type actionDoneMsg struct {
	text string
	err  error
}

// settingsMsg has the settings of a symbol that the user wants to trade.
type settingsMsg api.Settings

func nextTick() tea.Cmd {
	return tea.Tick(time.Second, func(t time.Time) tea.Msg { return tickMsg(t) })
}

// Init implements tea.Model.
func (m *model) Init() tea.Cmd { return nextTick() }

// Update implements tea.Model. It handles keys, the terminal's size and messages of the
// follower.
func (m *model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	var then tea.Cmd
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = msg.Width, msg.Height
	case tickMsg:
		m.now = time.Time(msg)
		then = nextTick()
	case tea.KeyPressMsg:
		then = m.key(msg)
	case tea.PasteMsg:
		if m.prompt != nil {
			m.prompt.paste(msg.Content)
		}
	case settingsMsg:
		m.busy, m.message = false, ""
		m.askTrading(api.Settings(msg))
	case actionDoneMsg:
		m.busy, m.failed, m.message = false, msg.err != nil, clean(msg.text)
		if msg.err != nil {
			m.message = clean(msg.err.Error())
		}
	default:
		m.apply(msg)
		if m.accessError != nil {
			then = tea.Quit
		}
	}
	m.updateCursor()
	return m, then
}

// updateCursor moves the cursor to an existing row, scrolls to it, and subscribes to the trades
// of the visible symbols.
func (m *model) updateCursor() {
	rows := m.symbols()
	if _, found := m.at(rows); !found {
		m.cursor = m.nearest(rows)
	}
	l := m.layout()
	index, _ := m.at(rows)
	node, symbol := m.firstNode, m.firstSymbol
	if m.cursor.onNode {
		node = index
	} else {
		symbol = index
	}
	m.firstNode = scroll(m.firstNode, node, l.nodes, len(m.nodes()))
	m.firstSymbol = scroll(m.firstSymbol, symbol, l.symbols, len(rows))
	inView := rows[m.firstSymbol:min(len(rows), m.firstSymbol+l.symbols)]
	topics := topicsOf(inView, symbol-m.firstSymbol)
	if joined := strings.Join(topics, " "); joined != m.watched {
		m.watched = joined
		m.watch(topics)
	}
}

// scroll returns the index of the first visible row of a list, so that the row at index is
// visible.
func scroll(first, index, room, count int) int {
	if room < 1 {
		return 0
	}
	first = min(max(first, index-room+1), max(0, index))
	return max(0, min(first, count-room))
}

// single reports whether the screen leaves out the cluster.
func (m *model) single() bool { return command.HidesCluster(m.cluster) }

// nodes returns the nodes that the screen lists.
func (m *model) nodes() []api.ClusterNode {
	if m.cluster == nil || m.single() {
		return nil
	}
	return m.cluster.Nodes
}

// symbols returns the rows that match the filter.
func (m *model) symbols() []Row {
	rows := m.rows()
	if m.filter == "" {
		return rows
	}
	var left []Row
	for _, r := range rows {
		if strings.Contains(r.Symbol, strings.ToUpper(m.filter)) || strings.EqualFold(r.Node, m.filter) {
			left = append(left, r)
		}
	}
	return left
}

// at returns the index of the selected node or row.
func (m *model) at(rows []Row) (index int, found bool) {
	if m.cursor.onNode {
		for i, n := range m.nodes() {
			if n.Name == m.cursor.name {
				return i, true
			}
		}
		return 0, false
	}
	for i, r := range rows {
		if r.Symbol == m.cursor.name {
			return i, true
		}
	}
	return 0, false
}

// nearest returns the new position of a cursor whose row has gone.
func (m *model) nearest(rows []Row) position {
	if nodes := m.nodes(); len(nodes) > 0 && (m.cursor.onNode || len(rows) == 0 && m.ownersKnown) {
		return position{onNode: true, name: nodes[0].Name}
	}
	for _, r := range rows { // by name: the next one
		if r.Symbol > m.cursor.name {
			return position{name: r.Symbol}
		}
	}
	if len(rows) > 0 {
		return position{name: rows[len(rows)-1].Symbol}
	}
	return position{}
}

// move moves the cursor by a number of rows. The symbols follow the nodes.
func (m *model) move(by int) {
	rows, nodes := m.symbols(), m.nodes()
	index, found := m.at(rows)
	if !found {
		return
	}
	if !m.cursor.onNode {
		index += len(nodes)
	}
	index = max(0, min(index+by, len(nodes)+len(rows)-1))
	if index < len(nodes) {
		m.cursor = position{onNode: true, name: nodes[index].Name}
	} else {
		m.cursor = position{name: rows[index-len(nodes)].Symbol}
	}
}

// selected returns the selected row, and false if a node is selected.
func (m *model) selected() (Row, bool) {
	rows := m.symbols()
	index, found := m.at(rows)
	if !found || m.cursor.onNode {
		return Row{}, false
	}
	return rows[index], true
}

// selectedNode returns the selected node, and false if a symbol is selected.
func (m *model) selectedNode() (api.ClusterNode, bool) {
	index, found := m.at(nil)
	if !found || !m.cursor.onNode {
		return api.ClusterNode{}, false
	}
	return m.nodes()[index], true
}

// request queries a node and returns the message with the answer.
type request func(ctx context.Context, node *api.Client) tea.Msg

// action changes something through a node and returns a description of the change.
type action func(ctx context.Context, node *api.Client) (string, error)
