/** Runs the Raft machine on a voter or learner. */
import type { Instant } from '#core/time/time.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { quorumOf, serversOf } from '../config/configuration.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import { type LogMessage, type ProposalKey, STORE_ENTRY } from '../log.ts';
import type { ConsensusEvent, ConsensusInput, ConsensusOutput, HardState } from '../raft/inputs.ts';
import { ConsensusMachine } from '../raft/machine.ts';
import type { ConsensusMessage } from '../raft/messages.ts';
import { announceCommit, linkBytes } from './announce.ts';
import { OTHER_HISTORY } from './lineage.ts';
import type { LogReplica } from './log-replica.ts';
import { recordCommit, writeInBackground, writeNow } from './persist.ts';
import { checkLineage } from './snapshots.ts';

/**
 * The number of maximum election timeouts after its start during which a server does not help elect a candidate whose
 * log lacks entries that another voter has committed.
 */
const WARY_ELECTIONS = 5;
/** Kinds of entries that can change the store. */
const CHANGES_STORE: ReadonlySet<string> = new Set([STORE_ENTRY, 'approval-commit']);

export function maybeServe(replica: LogReplica, now: Instant): void {
  const { crypto, mesh, self, votes, timing, founded, intact, opening } = replica.options;
  if (replica.machine !== null || !serversOf(replica.config).includes(self.text)) return;
  // Keep the journal's uncommitted entries, which may have been acknowledged to a leader. Pending entries will be sent again.
  replica.forgetPending();
  const { hard: known, snapshot } = replica.journal;
  const entries = replica.journal.behind(snapshot?.base.index ?? 0);
  const term = Math.max(known?.term ?? 0, entries.at(-1)?.entry.term ?? snapshot?.base.term ?? 0);
  const hard: HardState = {
    term,
    vote: known?.term === term ? known.vote : null,
    commit: Math.max(replica.log.lastIndex, known?.commit ?? 0),
    damagedSince: known?.damagedSince ?? null,
  };
  replica.machine = new ConsensusMachine(
    {
      crypto,
      mesh,
      self: { id: self.text, aid: self.aid, incarnation: self.incarnation, signKey: self.signKey },
      keyOf: (signer, entry, uncommitted) => {
        const keys = replica.log.keys.after(uncommitted.map((sealed) => sealed.entry));
        return entry === null ? keys.keyOf(typeof signer === 'string' ? signer : aidText(signer)) : keys.keyFor(entry);
      },
      lineage: (content) => checkLineage(replica, content),
      areTrusted: replica.options.areTrusted,
      votes,
      timing,
      opening,
      limits: replica.limits,
      linkBytes: (server) => linkBytes(replica, server),
      founded,
      stored: { hard, snapshot, entries, intact: intact || replica.isOnlyVoter },
    },
    { ...now, chance: replica.options.chance() },
  );
  replica.taker.forget();
  replica.servesSince = now.mono;
  replica.tickets = new WeakSet();
  runMachine(replica, { kind: 'storage', fullness: replica.fullness }, now);
  runMachine(replica, { kind: 'start' }, now);
}

export function runMachine(replica: LogReplica, input: ConsensusInput, now: Instant): void {
  const machine = replica.machine;
  if (machine === null) return;
  const output = machine.step(input, { ...now, chance: replica.options.chance() });
  replica.leaderlessSince = machine.leader === null ? (replica.leaderlessSince ?? now.mono) : null;
  const isForked = (event: ConsensusEvent): boolean => event.kind === 'snapshot-refused' && event.why === OTHER_HISTORY;
  const write = output.write !== null && writeInBackground(replica, output.write) ? null : output.write;
  perform(replica, { ...output, write, events: output.events.filter((event) => !isForked(event)) });
  if (input.kind === 'receive' && output.events.some(isForked))
    replica.onHistoryStep(replica.histories.isCovered(input.from), now);
  // The leader's log conflicts with committed entries here, so one of the two has lost entries.
  for (const event of output.events)
    if (event.kind === 'peer-misbehaved')
      replica.onHistoryStep(replica.histories.lookInto(event.from, replica.commitIndex, now), now);
  if (output.committed.some(({ sealed }) => CHANGES_STORE.has(sealed.entry.kind))) replica.storeCommitAt = now.mono;
  if (write !== null) return runMachine(replica, { kind: 'persisted', upTo: write.id }, now);
  if (now.mono - replica.storeCommitAt >= replica.options.timing.electionMsMin) recordCommit(replica);
  announceCommit(replica);
  maybeRetire(replica);
}

function perform(replica: LogReplica, { write, send, restore, committed, answers, events }: ConsensusOutput): void {
  if (write !== null) writeNow(replica, write, restore !== null);
  replica.out.send.push(...send);
  // After a start the machine replays its log. Do not report entries that the node already knows, or learners.
  let { lastIndex: knownTo } = replica.log;
  let known = replica.config;
  const isNews = (event: ConsensusEvent): boolean => {
    if (event.kind !== 'configuration') return true;
    if (event.index <= knownTo) return false;
    const isSame = event.quorum === quorumOf(known) && event.voters.join() === known.voters.join();
    knownTo = event.index;
    known = { ...known, voters: event.voters, quorum: event.quorum };
    return !isSame;
  };
  for (const { sealed, capture } of committed) {
    if (sealed.entry.index <= replica.log.lastIndex) continue;
    replica.out.committed.push({ sealed, again: replica.log.commit(sealed), capture });
  }
  replica.out.answers.push(...answers);
  replica.out.events.push(...events.filter(isNews));
}

export function submit(replica: LogReplica, input: ConsensusInput, key: ProposalKey, now: Instant): void {
  if (replica.isOnlyVoter) maybeServe(replica, now);
  if (replica.machine !== null) return runMachine(replica, input, now);
  replica.out.answers.push({
    kind: 'refused',
    key,
    refusal: { code: 'not-leader', why: 'this node is not a voter', leader: replica.leader },
  });
}

/** Handles a forwarded proposal. It is valid only in the term for which it was sent. */
export function onProposal(
  replica: LogReplica,
  from: string,
  { term, proposal }: Extract<LogMessage, { kind: 'propose' }>,
  now: Instant,
): void {
  if (!replica.isServer(from)) return;
  const refuse = (why: string): void => {
    replica.out.send.push({
      to: from,
      message: { kind: 'refused', term, key: proposal.key, why: why.slice(0, LIMITS.refusalBytesMax / 4) },
    });
  };
  if (term !== replica.term || !replica.leads) return refuse('another leader was elected meanwhile');
  const { length } = replica.out.answers;
  runMachine(replica, { kind: 'propose', proposal, class: 'ordinary' }, now);
  // The proposer learns of success from the log, so only a refusal is sent.
  for (const answer of replica.out.answers.splice(length)) {
    if (answer.kind === 'refused' && answer.key === proposal.key) refuse(answer.refusal.why);
    else replica.out.answers.push(answer);
  }
}

/**
 * Whether the message would help elect a log that ends before another voter's commit index (C-52). Such a candidate can win only with the vote of a restored
 * disk, which looks like a power cut. Applies only shortly after a start, because that voter may lie.
 */
export function electsTooShort(replica: LogReplica, message: ConsensusMessage, { mono }: Instant): boolean {
  if (mono - replica.servesSince >= WARY_ELECTIONS * replica.options.timing.electionMsMax) return false;
  const isShort = (index: number): boolean =>
    [...replica.words].some(([server, { commit }]) => commit > index && replica.isVoter(server));
  if (message.kind === 'pre-vote-reply') return message.granted && isShort(replica.journal.lastIndex);
  return (message.kind === 'pre-vote-request' || message.kind === 'vote-request') && isShort(message.end.index);
}

/** Makes this node an observer if the configuration no longer includes it. */
function maybeRetire(replica: LogReplica): void {
  const machine = replica.machine;
  if (machine !== null && !serversOf(replica.config).includes(replica.options.self.text)) retire(replica);
}

export function retire(replica: LogReplica): void {
  replica.machine = null;
  const { hard } = replica.journal;
  if (replica.journal.cut(replica.commitIndex + 1).length === 0) return;
  if (hard !== null) replica.journal.setHard({ ...hard, commit: replica.commitIndex });
  replica.journal.rewrite();
}
