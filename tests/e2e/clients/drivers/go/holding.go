package main

import (
	"context"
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
	if o.OnLost == "exit" {
		options = append(options, gavel.ExitOnLoss())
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
	return client.WithLocks(ctx, o.Names, o.withinBlock, o.lockOptions()...)
}

func (o order) withinBlock(ctx context.Context, lock *gavel.Lock) error {
	opened.Store(o.ID, lock)
	o.tell("held", fields{"token": lock.Token(), "session": lock.Session().ID()})
	for ended := ctx.Done(); ; {
		select {
		case <-ended:
			if lock.Err() == nil {
				return ctx.Err()
			}
			ended = nil
			o.tell("lost", nil)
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
		o.tell("lost", nil)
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
