/**
 * Between the links and the log (C-57). Members that go by different repairs keep their links, and may read each other's log;
 * nothing else that one says about it reaches that of the other. In a mesh that was never repaired nothing is said here unasked.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { LogMessage } from '#mesh/consensus/log.ts';
import type { LogInput } from '#mesh/consensus/node/log-effects.ts';
import type { ConsensusMessage } from '#mesh/consensus/raft/messages.ts';
import { REPAIR_LIMITS as LIMITS } from '#mesh/consensus/repair/limits.ts';
import { encodeStanding, type RepairMark, type Standing } from '#mesh/consensus/repair/standing.ts';
import { endOf } from '#mesh/consensus/repair/whole-log.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { SwarmCore } from '../core.ts';
import type { FenceDoor } from '../doors/repair.ts';

interface Survey {
  readonly asked: readonly AidText[];
  readonly answers: Map<AidText, Standing>;
  readonly until: Millis;
  readonly done: (answers: ReadonlyMap<AidText, Standing>) => void;
}

export class FenceDesk implements FenceDoor {
  readonly #core: SwarmCore;
  /** Of everybody linked the repair that it goes by: none, until it says so. */
  readonly #marks = new Map<AidText, RepairMark | null>();
  readonly #surveys = new Set<Survey>();

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  onLinked(peer: AidText, commit: number): void {
    this.#marks.set(peer, null);
    if (this.isApart(peer)) this.#tell(peer, false);
    this.#step({ kind: 'linked', peer, commit: this.isApart(peer) ? 0 : commit });
  }

  onUnlinked(peer: AidText): void {
    this.#marks.delete(peer);
    this.#step({ kind: 'unlinked', peer });
  }

  onExchanged(): void {
    for (const peer of this.#marks.keys()) {
      this.#tell(peer, true);
      this.#step({ kind: 'linked', peer, commit: 0 });
    }
  }

  onMessage(from: AidText, message: LogMessage | ConsensusMessage | Standing, bytesMax: number): void {
    const { contests, follows, leaderWatch } = this.#core.rooms;
    if (message.kind === 'standing') return this.#onStanding(from, message);
    if ((message.kind === 'append' || message.kind === 'snapshot') && follows.onPart(from, message)) return;
    if (this.isApart(from) && message.kind !== 'fetch' && message.kind !== 'fetch-snapshot') return;
    // Which of two machines votes, nobody can say (§3.3 rule 13); what was signed may still be told.
    const isDisputed = contests.isDisputed(from) && message.kind !== 'fetch' && message.kind !== 'append';
    if (!isDisputed && !leaderWatch.ignores(from)) this.#step({ kind: 'receive', from, message, bytesMax });
  }

  #onStanding(peer: AidText, standing: Standing): void {
    const { mesh, rooms } = this.#core;
    if (mesh === null || !this.#marks.has(peer)) return;
    const wasApart = this.isApart(peer);
    this.#marks.set(peer, standing.repair);
    const isApart = this.isApart(peer);
    if (standing.asks) this.#tell(peer, false);
    if (isApart !== wasApart) {
      // What it has said so far was about another log.
      this.#step({ kind: 'unlinked', peer });
      this.#step({ kind: 'linked', peer, commit: isApart ? 0 : standing.commit });
    } else if (standing.asks && !isApart) rooms.ledger.onLog(mesh.log.remind(peer));
    if (isApart) rooms.follows.onApart(peer, standing, mesh);
    for (const { asked, answers } of this.#surveys) if (asked.includes(peer)) answers.set(peer, standing);
    this.tick();
  }

  isApart(peer: AidText): boolean {
    const [theirs, ours] = [this.#marks.get(peer), this.#core.mesh?.log.repairs.at(-1)];
    if (theirs === undefined) return false;
    return theirs === null ? ours !== undefined : ours === undefined || !bytesEqual(theirs.digest, ours.digest);
  }

  apart(): ReturnType<FenceDoor['apart']> {
    return [...this.#marks].flatMap(([peer, repair]) => (this.isApart(peer) ? [{ peer, repair }] : []));
  }

  survey(peers: readonly AidText[], done: Survey['done']): void {
    const { mesh, now, rooms } = this.#core;
    const asked = peers.filter((peer) => this.#marks.has(peer));
    if (mesh === null || asked.length === 0) return done(new Map());
    this.#surveys.add({ asked, answers: new Map(), done, until: now.mono + LIMITS.answerElections * rooms.ledger.rulesOf(mesh.mesh).timing.electionMsMax });
    for (const peer of asked) this.#tell(peer, true);
  }

  get wakeAt(): Millis {
    return this.#surveys.values().next().value?.until ?? NEVER;
  }

  tick(): void {
    for (const survey of this.#surveys) {
      if (survey.answers.size < survey.asked.length && this.#core.now.mono < survey.until) continue;
      this.#surveys.delete(survey);
      survey.done(survey.answers);
    }
  }

  #tell(peer: AidText, asks: boolean): void {
    const { mesh, now, rooms } = this.#core;
    if (mesh === null) return;
    const { log } = mesh;
    const newest = log.repairs.at(-1);
    const repair = newest === undefined ? null : { digest: newest.digest, heir: newest.entry.voter };
    const isLed = log.leader !== null && (log.leaderlessFor(now) ?? 1) < 1;
    rooms.ledger.send(peer, encodeStanding({ kind: 'standing', asks, repair, commit: log.commitIndex, end: endOf(log.stored), isLed }));
  }

  #step(input: LogInput): void {
    const { mesh, now, rooms } = this.#core;
    if (mesh !== null) rooms.ledger.onLog(mesh.log.step(input, now));
  }
}
