/** Routes an incoming log message. */
import type { Instant } from '#core/time/time.ts';
import type { LogMessage } from '../log.ts';
import type { ConsensusMessage } from '../raft/messages.ts';
import type { LogReplica } from './log-replica.ts';
import { onAppend, onNotice, onSnapshotPiece } from './observe.ts';
import { electsTooShort, onProposal, runMachine } from './serve.ts';

export function receive(
  replica: LogReplica,
  from: string,
  message: LogMessage | ConsensusMessage,
  bytesMax: number,
  now: Instant,
): void {
  switch (message.kind) {
    case 'fetch':
    case 'fetch-snapshot': {
      const answer = replica.linked
        .get(from)
        ?.answer(
          message,
          { log: replica.log, snapshotTransfer: replica.snapshotTransfer, term: replica.term, bytesMax },
          now.mono,
        );
      if (answer !== undefined) replica.out.send.push({ to: from, message: answer });
      return;
    }
    case 'snapshot':
      return onSnapshotPiece(replica, from, message, now);
    case 'append':
      return onAppend(replica, from, message.entries, message.commit, now);
    case 'committed':
      return onNotice(replica, from, message, now);
    case 'propose':
      return onProposal(replica, from, message, now);
    case 'refused':
      if (from === replica.leader)
        replica.out.answers.push({
          kind: 'refused',
          key: message.key,
          refusal: { code: 'busy', why: message.why, leader: from },
        });
      return;
    default:
      if (electsTooShort(replica, message, now)) return;
      // A sole voter accepts no snapshot from a leader.
      if (replica.machine !== null && !(replica.isOnlyVoter && message.kind === 'snapshot-request'))
        runMachine(replica, { kind: 'receive', from, message }, now);
  }
}
