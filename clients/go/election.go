package gavel

import (
	"context"
	"errors"
	"unicode/utf8"
)

// Lead is WithLock for leader election. The key called name holds value for the leader's term.
// If an ordinary key has that name, Lead fails with the code key-not-ephemeral.
func (c *Client) Lead(ctx context.Context, name, value string, work Work, options ...LockOption) error {
	lock, err := c.AcquireLead(ctx, name, value, forWork(options)...)
	if err != nil {
		return err
	}
	return runWithLock(ctx, lock, work)
}

// AcquireLead is Acquire for leader election.
func (c *Client) AcquireLead(ctx context.Context, name, value string, options ...LockOption) (*Lock, error) {
	config, err := c.newLockConfig(options)
	if err != nil {
		return nil, err
	}
	if config.session != nil || config.shared || config.limit != nil {
		return nil, badArgument("an election cannot use a shared lock or an existing session")
	}
	config.isElection = true
	lock, err := c.acquire(ctx, []string{name}, config)
	if err != nil {
		return nil, err
	}
	term, cancel := lock.Context(ctx)
	defer cancel()
	err = lock.Proclaim(term, value)
	if loss := lock.Check(); loss != nil {
		err = loss
	}
	if err != nil {
		lock.Release()
		return nil, err
	}
	return lock, nil
}

// Proclaim replaces the leader's value. The lock must come from Lead or AcquireLead. It returns ErrLost if the
// term has ended.
func (l *Lock) Proclaim(ctx context.Context, value string) error {
	if !l.isElection {
		return badArgument("Proclaim requires a lock from Lead or AcquireLead")
	}
	options := []WriteOption{Guard(l)}
	if utf8.ValidString(value) {
		options = append(options, ContentType("text/plain; charset=utf-8"))
	}
	_, err := l.session.client.Put(ctx, l.names[0], []byte(value), options...)
	return err
}

// Leader returns the value of an election's current leader, or ErrNotFound if there is none.
func (c *Client) Leader(ctx context.Context, name string) (Entry, error) { return c.Get(ctx, name) }

// Observe iterates over the leaders of an election: first the current one, and then each change, across outages.
// The entry is nil while there is no leader. It needs only the right to read the key called name. The iteration
// stops after an error, including the cancellation of ctx.
func (c *Client) Observe(ctx context.Context, name string, options ...WatchOption) func(yield func(*Entry, error) bool) {
	return func(yield func(*Entry, error) bool) {
		p := c.newPoller(filter{name: name, isKey: true}, c.newContact(name, options).record)
		if err := observe(ctx, p, name, yield); err != nil {
			yield(nil, err)
		}
	}
}

func observe(ctx context.Context, p *poller, name string, yield func(*Entry, error) bool) error {
	defer p.close()
	err := p.reach(ctx)
	// The revision of the last leader is 0 for none. It keeps a reload from repeating that leader.
	for position, last := "", int64(-1); err == nil; {
		var next delivery
		if position == "" {
			next, err = readLeader(ctx, p, name)
		} else if next, err = p.next(ctx, position, pollWait); isHistoryGone(err) {
			err = nil
		}
		position = next.position
		for _, update := range next.updates {
			leader, revision := update.Changes[len(update.Changes)-1].Entry, int64(0)
			if leader != nil {
				revision = leader.Revision
			}
			if revision != last && !yield(leader, nil) {
				return nil
			}
			last = revision
		}
	}
	return err
}

func readLeader(ctx context.Context, p *poller, name string) (delivery, error) {
	now, err := p.poll(ctx, "", 0)
	if err != nil {
		return delivery{}, err
	}
	change := Change{Key: name}
	got, err := p.get(ctx, "/v1/config/"+quote(name))
	if err == nil {
		change.Entry = &Entry{}
		got.body = cloneBytes(got.body) // A recycled body may be much larger than the value.
		*change.Entry, err = entryOf(name, got)
	}
	if err != nil && !errors.Is(err, ErrNotFound) {
		return delivery{}, err
	}
	return delivery{updates: []Update{{Changes: []Change{change}}}, position: positionAt(got.revision(), now.position)}, nil
}
