/**
 * Single-server configuration changes (Ongaro §4.1, with the 2015 fix: only after an entry of the leader's term is committed). A change is validated before it
 * is appended, and yields a complete new configuration.
 */
import { type Configuration, configurationFault, isVoter, quorumFault, type ServerId } from './configuration.ts';

export type ConfigChange =
  /** Adds a learner. With `promote`, it becomes a voter once it has caught up. */
  | {
      readonly kind: 'add-learner';
      readonly id: ServerId;
      readonly promote: boolean;
      /** Whether the server will lead only if no other voter can. */ readonly witness?: boolean;
    }
  | { readonly kind: 'promote'; readonly id: ServerId }
  /** Makes a voter a learner. With `promote`, it votes again once it has caught up. */
  | { readonly kind: 'demote'; readonly id: ServerId; readonly promote: boolean }
  | { readonly kind: 'remove'; readonly id: ServerId }
  /** Sets the number of votes needed to elect and commit; null restores the majority. */
  | { readonly kind: 'set-quorum'; readonly quorum: number | null };

/** The resulting configuration, or why the change is invalid. */
export type ChangeVerdict =
  | { readonly kind: 'good'; readonly config: Configuration }
  | { readonly kind: 'bad'; readonly why: string };

/** Applies a change. `incarnation` is that of the affected server, or 0 if unknown. */
export function changeConfiguration(config: Configuration, change: ConfigChange, incarnation = 0): ChangeVerdict {
  const next = changed(config, change, incarnation);
  if (typeof next === 'string') return { kind: 'bad', why: next };
  const fault =
    change.kind === 'set-quorum' ? quorumFault(change.quorum, config.voters.length) : configurationFault(next);
  return fault === undefined ? { kind: 'good', config: next } : { kind: 'bad', why: fault };
}

function changed(config: Configuration, change: ConfigChange, incarnation: number): Configuration | string {
  if (change.kind === 'set-quorum') return { ...config, quorum: change.quorum };
  const { id } = change;
  const votes = isVoter(config, id);
  const learns = config.learners.some((learner) => learner.id === id);
  const others = config.learners.filter((learner) => learner.id !== id);
  const voters = config.voters.filter((voter) => voter !== id);
  const witnesses = (config.witnesses ?? []).filter((witness) => witness !== id);
  switch (change.kind) {
    case 'add-learner':
      return votes
        ? `${id} is a voter already`
        : withWitnesses(
            { ...config, learners: [...others, { id, promote: change.promote, incarnation }] },
            change.witness === true ? [...witnesses, id] : witnesses,
          );
    case 'promote':
      return learns
        ? { ...config, voters: [...config.voters, id], learners: others }
        : `${id} must be added as a learner and catch up first`;
    case 'demote':
      return votes || learns
        ? { ...config, voters, learners: [...others, { id, promote: change.promote, incarnation }] }
        : `${id} is not a voter or learner`;
    case 'remove':
      return votes || learns
        ? withWitnesses({ ...config, voters, learners: others }, witnesses)
        : `${id} is not a voter or learner`;
  }
}

function withWitnesses({ voters, learners, quorum }: Configuration, witnesses: readonly ServerId[]): Configuration {
  return witnesses.length === 0 ? { voters, learners, quorum } : { voters, learners, quorum, witnesses };
}
