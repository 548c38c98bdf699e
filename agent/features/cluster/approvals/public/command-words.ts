/** Describes the state of a high-risk command. Pure. */
import { printable } from '#core/terminal/table.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/**
 * Returns a command's description with the requester's reason. The requester chooses that text, so it is labelled and
 * quoted; it is left out if it only repeats the command.
 */
export function commandText({ what, reason }: CommandView): string {
  return printable(what.includes(reason) ? what : `${what} (requester's reason: ${JSON.stringify(reason)})`);
}

/** Returns the name of the first target node that has no outcome yet, or undefined if all have one. */
export function nextOf({ targets, outcomes }: CommandView): string | undefined {
  return targets.find(({ aid }) => !outcomes.some((outcome) => outcome.aid === aid))?.name;
}

/** Returns a phrase that explains why the command failed or only partly succeeded. */
export function failureWords(view: CommandView): string {
  if (view.cancelledBy != null && view.denial !== undefined) {
    const { by, reason } = view.denial;
    return printable(`denied by ${by}${reason === '' ? '' : ` (${reason})`}: nothing ran`);
  }
  if (view.cancelledBy != null) {
    const done = view.outcomes.length === 0 ? '' : `; done on ${view.outcomes.map(({ name }) => name).join(', ')}`;
    return printable(
      `cancelled by ${view.cancelledBy}${done}; ${view.phase === 'vetoed' ? 'nothing ran' : 'no further step starts'}`,
    );
  }
  const noes = view.decisions
    .filter(({ approves }) => !approves)
    .map(({ name, why }) => `${name}${why === '' ? '' : ` (${why})`}`);
  if (view.phase === 'vetoed') return printable(`denied by ${noes.join(', ')}: nothing ran`);
  if (view.phase === 'expired') return `timed out with ${view.given} of ${view.needed} approvals: nothing ran`;
  const bad = view.outcomes
    .filter(({ result }) => result !== 'done')
    .map(({ name, result, why }) => `${name} ${result}${why === '' ? '' : `: ${why}`}`);
  const good = view.outcomes.filter(({ result }) => result === 'done').map(({ name }) => name);
  const next = bad.length === 0 && view.outcomes.length > 0 ? nextOf(view) : undefined;
  if (next !== undefined) return printable(`${next} has not reported its result; done on ${good.join(', ')}`);
  if (view.outcomes.length === 0) return 'it was approved, but no longer had any effect; check `robonet nodes`';
  const done = good.length === 0 ? '' : `; done on ${good.join(', ')}`;
  const rest = nextOf(view) === undefined ? '' : '; no further step starts';
  return printable(`${bad.join('; ') || 'the rollout timed out'}${done}${rest}`);
}
