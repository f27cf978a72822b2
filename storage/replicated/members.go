package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// Member is a node of the cluster, online or not.
type Member struct {
	Name     string
	Zone     string // empty for none
	Weight   int    // capacity relative to other members, 1 or more
	Draining bool   // its symbols move to other members
	Address  string // last known TLS address, host:port
	Joined   exchange.Micros
}

// MemberChange adds, changes or removes a member. Members announce themselves with a change
// that has an Address; it adds the member if necessary, or fails with ErrConflict if the
// name was removed. A change without an Address fails with ErrUnknownNode if the member
// does not exist.
type MemberChange struct {
	Name     string `json:"name"`
	Address  string `json:"address,omitempty"` // TLS address, host:port; empty: address and zone are unchanged
	Zone     string `json:"zone,omitempty"`    // empty for none
	Weight   int    `json:"weight,omitempty"`  // capacity relative to other members, 1 or more; 0: unchanged, or 1 for a new member
	Draining *bool  `json:"draining,omitempty"`
	// Remove removes the member. Its name cannot join again until it is readmitted.
	Remove bool `json:"remove,omitempty"`
	// Readmit lets a removed name join again. It fails with ErrUnknownNode if the name was
	// not removed.
	Readmit bool            `json:"readmit,omitempty"`
	Time    exchange.Micros `json:"time,omitempty"` // when a new member joined, or when a member was removed (then required)
}

func (c *MemberChange) validate() error {
	if c.Remove {
		if *c != (MemberChange{Name: c.Name, Remove: true, Time: c.Time}) {
			return invalid("remove", c.Remove, "no other change in the same command")
		}
		return cmp.Or(validNode("name", c.Name, false), validNumber("time", int64(c.Time), 1))
	}
	if c.Readmit && *c != (MemberChange{Name: c.Name, Readmit: true}) {
		return invalid("readmit", c.Readmit, "no other change in the same command")
	}
	if c.Address != "" {
		if _, _, err := net.SplitHostPort(c.Address); err != nil || validText("address", c.Address) != nil {
			return invalid("address", fmt.Sprintf("%.40q", c.Address), "host:port")
		}
	} else if c.Zone != "" {
		return invalid("zone", fmt.Sprintf("%.40q", c.Zone), "an address too")
	}
	return cmp.Or(validNode("name", c.Name, false), validText("zone", c.Zone), validWeight(c.Weight), validNumber("time", int64(c.Time), 0))
}

func (c *MemberChange) scope() Scope { return Scope{All: true} }

func (c *MemberChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	if c.Readmit {
		return Result{Applied: 1}, readmitMember(ctx, tx, c.Name)
	}
	m, err := storedMember(ctx, tx, c.Name)
	switch {
	case errors.Is(err, ErrUnknownNode) && c.Address != "":
		if err := checkNotRemoved(ctx, tx, c.Name); err != nil {
			return Result{}, err
		}
		m = Member{Name: c.Name, Weight: 1, Joined: c.Time}
	case err != nil:
		return Result{}, err
	case c.Remove:
		return Result{Applied: 1}, removeMember(ctx, tx, c.Name, c.Time)
	}
	if c.Address != "" {
		m.Address, m.Zone = c.Address, c.Zone
	}
	if c.Weight > 0 {
		m.Weight = c.Weight
	}
	put(&m.Draining, c.Draining)
	_, err = tx.Exec(ctx, "INSERT OR REPLACE INTO members (name, zone, weight, draining, address, joined_time) VALUES (?, ?, ?, ?, ?, ?)",
		m.Name, m.Zone, m.Weight, m.Draining, m.Address, int64(m.Joined))
	return Result{Applied: 1}, err
}

// DeleteMembers deletes all members, and the names that cannot join. Call it before StartGeneration, for
// a new cluster with the state of a former one.
func (db *DB) DeleteMembers(ctx context.Context) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error {
		if _, err := tx.Exec(ctx, "DELETE FROM members"); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "DELETE FROM removed_members")
		return err
	})
	if err != nil {
		return fmt.Errorf("delete members: %w", err)
	}
	return nil
}

// removeMember removes the member. Its name cannot join until readmitMember.
func removeMember(ctx context.Context, tx sqlite.Tx, name string, at exchange.Micros) error {
	if _, err := tx.Exec(ctx, "DELETE FROM members WHERE name = ?", name); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, "INSERT INTO removed_members (name, removed_time) VALUES (?, ?)", name, int64(at))
	return err
}

// checkNotRemoved returns ErrConflict if the name was removed.
func checkNotRemoved(ctx context.Context, tx sqlite.Tx, name string) error {
	var at exchange.Micros
	err := tx.Row(ctx, "SELECT removed_time FROM removed_members WHERE name = ?", name).Scan(&at)
	switch {
	case sqlite.IsNoRows(err):
		return nil
	case err != nil:
		return err
	}
	return fmt.Errorf("%w: node %s was removed from the cluster: readmit it first, or give the node another name", ErrConflict, name)
}

func readmitMember(ctx context.Context, tx sqlite.Tx, name string) error {
	n, err := tx.Exec(ctx, "DELETE FROM removed_members WHERE name = ?", name)
	if err == nil && n == 0 {
		err = fmt.Errorf("%w: no node %q was removed: check the spelling", ErrUnknownNode, name)
	}
	return err
}

// storedMember returns the member, or ErrUnknownNode.
func storedMember(ctx context.Context, tx sqlite.Tx, name string) (Member, error) {
	m, err := scanMember(tx.Row(ctx, selectMembers+" WHERE name = ?", name))
	if sqlite.IsNoRows(err) {
		return Member{}, fmt.Errorf("%w: %q: check the spelling", ErrUnknownNode, name)
	}
	return m, err
}

const selectMembers = "SELECT name, zone, weight, draining, address, joined_time FROM members"

func scanMember(row sqlite.Scanner) (m Member, err error) {
	err = row.Scan(&m.Name, &m.Zone, &m.Weight, &m.Draining, &m.Address, &m.Joined)
	return m, err
}

// MemberNames returns the names of the cluster's members, sorted.
func (db *DB) MemberNames(ctx context.Context) ([]string, error) {
	return sqlite.Collect(ctx, db.file, sqlite.ScanText, "SELECT name FROM members ORDER BY name")
}
