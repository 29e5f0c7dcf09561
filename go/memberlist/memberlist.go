package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// application is a user of memberlist, and its Delegate.
type application struct {
	node
	state *userState
	// meta is what follows the life in this member's metadata.
	meta atomic.Pointer[string]
	// offered is the user state during a call that exchanges it.
	offered atomic.Pointer[[]byte]
	// queue and events are nil unless the plan has calls.
	queue  *memberlist.TransmitLimitedQueue
	events *eventView
}

// memberlistActions has the actions that do not use this member's own instance. Their files add them.
var memberlistActions []hearsay.Action

func startMemberlist(config *memberlist.Config, watch *watch) *node {
	a := &application{state: &watch.state}
	config.Delegate = a
	if hearsay.HasCalls() {
		a.queue = newQueue(config.RetransmitMult, len(self.Members))
		a.events = &eventView{members: map[string]string{}}
		config.Events = a.events
	}
	applyDelegateOptions(config)
	unguarded = hearsay.Option("unguarded", "", emptyQueue, fullPiggyback)
	list := hearsay.Must(memberlist.Create(config))
	a.node = node{
		list:     list,
		config:   config,
		beliefs:  func() []belief { return beliefsOf(list) },
		joinAll:  list.Join,
		leave:    func() error { return list.Leave(time.Second) },
		shutDown: list.Shutdown,
	}
	hearsay.Declare(slices.Concat(memberlistActions, a.peerActions(list.Join), a.sendActions(), []hearsay.Action{
		repeated("read", a.read),
		{Name: "update-node", MaxSize: memberlist.MetaMaxSize, Timeout: 2*a.broadcastTime() + slack, Run: exclusive(a.updateNode)},
		{Name: "use-key", Needs: []string{"Keyring"}, Run: checked(a.useKey)},
	})...)
	return &a.node
}

// NodeMeta announces the member's current life to its peers.
func (a *application) NodeMeta(int) []byte {
	if meta := a.meta.Load(); meta != nil {
		return fmt.Append(nil, self.Life, ":", *meta)
	}
	return fmt.Append(nil, self.Life)
}

func splitMeta(meta []byte) (life int, rest string) {
	first, rest, _ := strings.Cut(string(meta), ":")
	life, _ = strconv.Atoi(first)
	return life, rest
}

func (a *application) updateNode(call hearsay.Call) {
	call.Size = min(call.Size, memberlist.MetaMaxSize-len(fmt.Sprint(self.Life, ":")))
	writeMeta(call, func(value string) error {
		call.Write(metaKey(self.Name), value, a.syncTime())
		a.meta.Store(&value)
		return a.list.UpdateNode(a.broadcastTime())
	})
}

// useKey makes a new key known and forgets it again, and changes the primary key in between.
func (a *application) useKey(call hearsay.Call) {
	keyring, extra := a.config.Keyring, keyOf(3+call.Id)
	succeed("AddKey", keyring.AddKey(extra))
	awaitActivity(time.Second)
	succeed("UseKey", keyring.UseKey(pick(call.Random, sharedKeys()...)))
	awaitActivity(time.Second)
	succeed("RemoveKey", keyring.RemoveKey(extra))
}

func (a *application) read() {
	assertAgreement("NumMembers counts Members", func() (any, any) { return a.list.NumMembers(), len(a.list.Members()) })
	assertAgreement("events agree with Members", func() (any, any) {
		listed := map[string]string{}
		for _, member := range a.list.Members() {
			listed[member.String()] = describeNode(member)
		}
		return a.events.view(), listed
	})
	score := a.list.GetHealthScore()
	hearsay.Assert(score >= 0 && score < a.config.AwarenessMaxMultiplier, "the health score is below AwarenessMaxMultiplier", score)
	// A member that has left forgets itself.
	if !isStopping.Load() {
		local := a.list.LocalNode()
		isConfigured := local.Name == self.Name && local.Addr.String() == self.Address && int(local.Port) == a.config.BindPort &&
			local.PCur == a.config.ProtocolVersion && local.PCur == a.list.ProtocolVersion()
		hearsay.Assert(isConfigured, "LocalNode is as configured", *local)
	}
}
