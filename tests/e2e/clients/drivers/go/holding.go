package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func (o order) lockOptions() (options []gavel.LockOption) {
	if o.TTL != nil {
		options = append(options, gavel.TTL(seconds(*o.TTL)))
	}
	if o.LockDelay != nil {
		options = append(options, gavel.LockDelay(seconds(*o.LockDelay)))
	}
	if o.Timeout != nil {
		options = append(options, gavel.Timeout(seconds(*o.Timeout)))
	}
	if o.HoldAtMost != nil {
		options = append(options, gavel.HoldAtMost(seconds(*o.HoldAtMost)))
	}
	if o.Shared {
		options = append(options, gavel.Shared())
	}
	if o.Limit != nil {
		options = append(options, gavel.Limit(*o.Limit))
	}
	if o.Once != nil {
		options = append(options, gavel.Label(*o.Once))
	}
	if o.Every != nil {
		options = append(options, gavel.Every(seconds(*o.Every)))
	}
	if o.Offset != nil {
		options = append(options, gavel.Offset(seconds(*o.Offset)))
	}
	if o.Attempts != nil {
		options = append(options, gavel.Attempts(*o.Attempts))
	}
	switch o.OnLost {
	case "exit":
		options = append(options, gavel.ExitOnLoss())
	case "", "continue":
		options = append(options, gavel.ContinueOnLoss())
	}
	if o.Session != "" {
		options = append(options, gavel.InSession(find[gavel.Session](o.Session)))
	}
	return options
}

func (o order) hold(ctx context.Context) error {
	if o.Lead != nil {
		return client.Lead(ctx, o.Names[0], *o.Lead, o.withinBlock, o.lockOptions()...)
	}
	if o.Once != nil || o.Every != nil {
		ran, err := client.RunOnce(ctx, o.Names[0], o.withinBlock, o.lockOptions()...)
		if !ran && err == nil {
			return errSkipped
		}
		return err
	}
	return client.WithLocks(ctx, o.Names, o.withinBlock, o.lockOptions()...)
}

func (o order) withinBlock(ctx context.Context, lock *gavel.Lock) error {
	opened.Store(o.ID, lock)
	o.tell("held", fields{"token": lock.Token(), "session": lock.Session().ID(), "label": lock.Label(), "attempt": lock.Attempt()})
	for ended := ctx.Done(); ; {
		select {
		case <-ended:
			if lock.Err() == nil {
				return ctx.Err()
			}
			ended = nil
			o.tell("lost", fields{"message": lock.Err().Error()})
			if o.Heeds {
				return ctx.Err()
			}
		case do := <-o.inbox:
			var err error
			switch do {
			case "leave":
				return nil
			case "fail":
				return errOwn
			case "check":
				err = lock.Check()
			case "confirm":
				err = lock.Confirm(ctx)
			case "guarded":
				_, err = client.Put(ctx, "guarded", nil, gavel.Guard(lock))
			}
			o.finish("done", nil, err)
		}
	}
}

func (o order) nest(ctx context.Context) error {
	return client.WithLock(ctx, o.Name, func(ctx context.Context, _ *gavel.Lock) error {
		return client.WithLock(ctx, o.Name, func(context.Context, *gavel.Lock) error { return nil }, o.lockOptions()...)
	}, o.lockOptions()...)
}

// many has the locks of all orders of that name.
var many sync.Map

func (o order) acquireMany(ctx context.Context) (fields, error) {
	const workers = 16
	results := make(chan error, workers)
	for first := 0; first < workers; first++ {
		go func(first int) {
			for i := first; i < o.Count; i += workers {
				lock, err := client.Acquire(ctx, fmt.Sprint(o.Prefix, i), o.lockOptions()...)
				if err != nil {
					results <- err
					return
				}
				many.Store(lock, nil)
			}
			results <- nil
		}(first)
	}
	for i := 0; i < workers; i++ {
		if err := <-results; err != nil {
			return nil, err
		}
	}
	return countHeld(), nil
}

func countHeld() fields {
	count := 0
	many.Range(func(lock, _ any) bool {
		if lock.(*gavel.Lock).Check() == nil {
			count++
		}
		return true
	})
	return fields{"count": count}
}

func (o order) churn(ctx context.Context) error {
	for ctx.Err() == nil {
		client.WithLock(ctx, o.Name, func(_ context.Context, lock *gavel.Lock) error {
			for i := 0; i < 3; i++ {
				at := float64(time.Now().UnixMicro()) / 1e6
				if err := lock.Check(); err != nil {
					return err
				}
				o.tell("believes", fields{"token": lock.Token(), "at": at})
				time.Sleep(50 * time.Millisecond)
			}
			return nil
		}, o.lockOptions()...)
	}
	return ctx.Err()
}

func (o order) openSession(ctx context.Context) (fields, error) {
	options := []gavel.SessionOption{gavel.TTL(seconds(*o.TTL))}
	if o.Name != "" {
		options = append(options, gavel.SessionName(o.Name))
	}
	s, err := client.OpenSession(ctx, options...)
	if err != nil {
		return nil, err
	}
	opened.Store(o.ID, s)
	go func() {
		<-s.Lost()
		o.tell("lost", fields{"message": s.Check().Error()})
	}()
	return fields{"session": s.ID()}, nil
}

func (o order) register(ctx context.Context) error {
	isStored := make(chan struct{})
	registration, err := client.Register(ctx, o.Key, o.value(), gavel.TTL(seconds(*o.TTL)),
		gavel.OnRegistered(func(registered bool) {
			<-isStored
			o.tell("registered", fields{"registered": registered})
		}))
	if err != nil {
		return err
	}
	defer registration.Close()
	opened.Store(o.ID, registration)
	close(isStored)
	<-ctx.Done()
	return nil
}

func (o order) observe(ctx context.Context) (last error) {
	client.Observe(ctx, o.Name)(func(leader *gavel.Entry, err error) bool {
		if last = err; leader != nil {
			o.tell("leader", fields{"entry": shown(*leader)})
		} else if err == nil {
			o.tell("leader", nil)
		}
		return true
	})
	return last
}

func (o order) inspect(ctx context.Context) (fields, error) {
	info, err := client.InspectLock(ctx, o.Name)
	holders, waiters := []fields{}, []fields{}
	for _, each := range info.Holders {
		holders = append(holders, fields{"session": each.Session, "name": each.SessionName, "token": each.Token, "mode": each.Mode})
	}
	for _, each := range info.Waiters {
		waiters = append(waiters, fields{"session": each.Session, "name": each.SessionName, "mode": each.Mode})
	}
	return fields{"holders": holders, "waiters": waiters, "holder_count": info.HolderCount, "queue_length": info.QueueLength}, err
}
