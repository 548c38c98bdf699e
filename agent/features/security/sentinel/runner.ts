/** Connects the pure observer to the node: samples, restrictions, signed reports, events and the disk. */
import * as z from 'zod';
import type { ActivityDetails, ActivityKind } from '#agent/platform/contract/activity.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { Restriction } from '#mesh/node/state/traffic.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ActivityCounter } from './activity-counter.ts';
import { Drill, withoutDrillCalls } from './drill.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import { recordSchema, type Report, reportSchema, type Summary } from './model.ts';
import { Observer } from './observer.ts';
import type { PeerState } from './peer-state.ts';
import { tcpResetsSent } from './tcp-resets.ts';
import { describeDoubt, describeNext, describeNotice, describeState, findingOf, undoCommand } from './wording.ts';

export const MODE_KEY = 'approved/mode';
export const RELEASE_PREFIX = 'approved/release/';

const STAGE_EVENTS = {
  normal: 'SENTINEL_NORMAL',
  alert: 'SENTINEL_ALERT',
  quarantine: 'SENTINEL_QUARANTINE',
  disconnect: 'SENTINEL_DISCONNECT',
} as const;
const DOUBT_EVENT_WINDOWS = 10 * LIMITS.minute;

export class Runner {
  readonly observer: Observer;
  readonly drill = new Drill({
    report: (report) => this.#sendDrillReport(report),
    changed: (peer) => this.#onDrillChanged(peer),
  });
  readonly #platform: Platform;
  readonly #file: StateFile;
  readonly #counter = new ActivityCounter();
  /**
   * The wire methods that only a person or a job calls. Only their refusals count as activity, because background work
   * is refused too, such as on an invited node.
   */
  readonly #orderedCalls: ReadonlySet<string>;
  #isAccountingDue = false;
  #windows = 0;
  /**
   * The window count at which the records are next saved. The first save comes just after a baseline has been learnt.
   */
  #saveAt = (LIMITS.learningMinutes + 5) * LIMITS.minute;
  #doubtEventAt = 0;
  #sampledAt = systemClock.mono();
  #resets = tcpResetsSent();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'peers.json' });
    const { condition, value: saved } = this.#file.readJson((json) => z.record(z.string(), recordSchema).parse(json));
    this.#orderedCalls = new Set(platform.features.flatMap(({ wireActivities = {} }) => Object.keys(wireActivities)));
    this.observer = new Observer(
      {
        report: (report) => this.#send(report),
        changed: (peer) => this.#onChanged(peer),
        summary: (summary) => this.#share(summary),
        noticed: (peer, notice) =>
          this.#record(
            peer,
            'SENTINEL_NOTICE',
            'notice',
            describeNotice(peer.sample.name, notice, [platform.members.self().name]),
          ),
        refuted: (accuser, { sample }) =>
          this.#record(
            accuser,
            'SENTINEL_REFUTED',
            'warning',
            `${accuser.sample.name} accused ${sample.name}, but no quorum agrees; its weight is now ${accuser.weight.toFixed(2)}`,
          ),
      },
      saved ?? (condition === 'new' ? {} : 'lost'),
    );
  }

  count(from: string, kind: ActivityKind, details: ActivityDetails): void {
    this.#counter.add(from, kind, details);
    if (details.harmsOthers !== true || this.#isAccountingDue) return;
    this.#isAccountingDue = true;
    // Deferred, because a restriction must not be applied inside the node's own step.
    queueMicrotask(() => this.account());
  }

  /** Passes the counted activities to the observer. The activities of a new node wait until it has been sampled. */
  account(): void {
    this.#isAccountingDue = false;
    for (const peer of this.observer.peers) {
      const tallies = this.#counter.take(peer.sample.aid);
      if (tallies.length > 0) this.observer.account(peer, tallies, this.#platform.clock.now().wall);
    }
  }

  /**
   * Ends the current window: samples the peers' traffic, lets the observer evaluate it, and applies the restrictions.
   */
  sample(): void {
    const { node, clock } = this.#platform;
    const { observer } = this;
    const now = systemClock.mono();
    const resets = tcpResetsSent();
    const length = Math.max(1, (now - this.#sampledAt) / LIMITS.windowMs) * clock.rate;
    const closedPorts = resets - this.#resets;
    this.#sampledAt = now;
    this.#resets = resets;
    const mesh = node.monitor?.sample();
    // The node has left its mesh.
    if (mesh === null) {
      observer.peers = [];
      this.drill.end();
    }
    if (mesh == null) return;
    // Decisions are applied before the observation for the mode, and after it for the releases of peers that are new to
    // the observer.
    this.applyDecisions();
    const known = observer.peers;
    for (const { aid, traffic } of mesh.peers)
      for (const [method, count] of traffic.refusedMethods)
        if (this.#orderedCalls.has(method)) this.#counter.add(aid, 'refusals', { count });
    this.account();
    observer.observe(withoutDrillCalls(mesh), length, closedPorts);
    this.drill.observe(mesh, length, observer);
    if (observer.peers !== known) this.applyDecisions();
    this.account();
    this.#counter.clear();
    // A new incarnation of the node starts without restrictions.
    if (observer.peers.some(({ isRestricted }) => isRestricted)) this.#restrict();
    this.#windows += 1;
    if (observer.doubt !== null && observer.doubt !== 'stall' && this.#windows >= this.#doubtEventAt) {
      this.#doubtEventAt = this.#windows + DOUBT_EVENT_WINDOWS;
      node.record({ code: 'SENTINEL_DOUBT', severity: 'notice', text: describeDoubt(observer.doubt) });
    }
    if (this.#windows >= this.#saveAt) this.save();
  }

  /** Applies the mode and the releases that the voters have approved. */
  applyDecisions(): void {
    const { store, node } = this.#platform;
    if (node.monitor?.hasMesh !== true) return;
    this.observer.setMode(store.local.get(MODE_KEY)?.value === 'observe' ? 'observe' : 'enforce');
    for (const { key, revision } of store.local.list(RELEASE_PREFIX).entries) {
      const peer = this.observer.peer(key.slice(RELEASE_PREFIX.length));
      if (peer !== undefined && peer.record.release !== revision) this.observer.release(peer, revision);
    }
  }

  receive(from: string, signed: SignedObject): void {
    const { monitor } = this.#platform.node;
    if (monitor?.verify(from, signed) !== true) {
      monitor?.countInvalid(from, null);
      throw new Fault(ERROR_CODE.invalidRequest, "the report's signature does not verify");
    }
    this.observer.receive(from, validate(reportSchema, unpack(signed.body)), signed);
  }

  save(): void {
    const { peers } = this.observer;
    this.#saveAt = this.#windows + LIMITS.saveWindows;
    if (peers.length === 0) return;
    const saving = this.#platform.health.loop("saving Sentinel's records");
    try {
      this.#file.writeJson(Object.fromEntries(peers.map(({ sample, record }) => [sample.aid, record])));
      saving.succeeded();
    } catch (error) {
      saving.failed(error);
      this.#saveAt = this.#windows + LIMITS.minute;
    }
  }

  #send(report: Omit<Report, 'at'>): void {
    const { node, rpc, clock } = this.#platform;
    const signed = node.monitor?.sign(pack({ ...report, at: clock.now().wall }));
    if (signed === undefined || isRemote(this.#platform.members.self())) return;
    for (const { sample } of this.observer.peers) {
      // A lost report does no harm, because open reports are repeated and withdrawn reports expire.
      if (sample.linkAgeMs !== null && sample.aid !== report.target)
        rpc.call(sample.aid, 'sentinel.report', signed).catch(() => undefined);
    }
  }

  #sendDrillReport(report: Omit<Report, 'at'>): void {
    const { rpc, clock } = this.#platform;
    // A lost report does no harm, because open reports are repeated.
    for (const { sample } of this.observer.peers)
      if (sample.linkAgeMs !== null && sample.aid !== report.target)
        rpc.call(sample.aid, 'sentinel.drill-report', { ...report, at: clock.now().wall }).catch(() => undefined);
  }

  #onDrillChanged(peer: PeerState): void {
    this.#restrict();
    const data = { node: peer.sample.aid, stage: peer.stage };
    this.#platform.node.record({
      code: 'SENTINEL_DRILL',
      severity: 'notice',
      text: `drill: ${describeState(peer)}`,
      data,
    });
  }

  #share(summary: Summary): void {
    if (isRemote(this.#platform.members.self())) return;
    // A lost summary does no harm, because a summary is repeated while it is not empty, and otherwise expires.
    for (const { sample } of this.observer.peers)
      if (sample.linkAgeMs !== null)
        this.#platform.rpc.call(sample.aid, 'sentinel.summary', summary).catch(() => undefined);
  }

  #restrict(): void {
    const restrictions = new Map<string, Restriction>();
    // A real restriction comes last, so that it replaces a drill's.
    for (const { sample, stage } of [...(this.drill.observer?.peers ?? []), ...this.observer.peers])
      if (stage === 'quarantine' || stage === 'disconnect') restrictions.set(sample.aid, stage);
    this.#platform.node.restrict(restrictions);
  }

  #onChanged(peer: PeerState): void {
    this.#restrict();
    const code = peer.withheld === null ? STAGE_EVENTS[peer.stage] : 'SENTINEL_WITHHELD';
    if (peer.stage === 'normal') this.#record(peer, code, 'notice', describeState(peer));
    else
      this.#record(
        peer,
        code,
        'warning',
        describeState(peer),
        `. Next: ${describeNext(peer, this.observer)}. Undo: \`${undoCommand(peer)}\``,
      );
  }

  #record(peer: PeerState, code: string, severity: EventRecord['severity'], text: string, advice = ''): void {
    const { node, clock } = this.#platform;
    const { record, sample } = peer;
    if (record.history.at(-1)?.text !== text)
      record.history = [...record.history, { at: clock.now().wall, text }].slice(-LIMITS.historyMax);
    node.record({ code, severity, text: text + advice, data: { node: sample.aid, ...findingOf(peer) } });
    this.#saveAt = 0;
  }
}
