/** What has become of a command that took approval, in words. Pure. */
import { printable } from '#core/terminal/table.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/** Whose turn it is. */
export function nextOf({ targets, outcomes }: CommandView): string | undefined {
  return targets.find(({ aid }) => !outcomes.some((outcome) => outcome.aid === aid))?.name;
}

/** Why nothing, or not all, has come of it. */
export function failureWords(view: CommandView): string {
  if (view.cancelledBy != null) {
    const done = view.outcomes.length === 0 ? '' : `; done on ${view.outcomes.map(({ name }) => name).join(', ')}`;
    return printable(`cancelled by ${view.cancelledBy}${done}; ${view.phase === 'vetoed' ? 'nothing ran' : 'no further step starts'}`);
  }
  const noes = view.decisions.filter(({ approves }) => !approves).map(({ name, why }) => `${name}${why === '' ? '' : ` (${why})`}`);
  if (view.phase === 'vetoed') return printable(`denied by ${noes.join(', ')}: nothing ran anywhere`);
  if (view.phase === 'expired') return `${String(view.given)} of ${String(view.needed)} approvals came in time: nothing ran anywhere`;
  const bad = view.outcomes.filter(({ result }) => result !== 'done').map(({ name, result, why }) => `${name} ${result}${why === '' ? '' : `: ${why}`}`);
  const good = view.outcomes.filter(({ result }) => result === 'done').map(({ name }) => name);
  const next = bad.length === 0 && view.outcomes.length > 0 ? nextOf(view) : undefined;
  if (next !== undefined) return printable(`stopped, ${next} has not told what became of its turn; done on ${good.join(', ')}`);
  if (view.outcomes.length === 0) return 'it was approved, but changed nothing any more: look with `robonet nodes`';
  return printable(`stopped, ${bad.join('; ') || 'not everybody had its turn in time'}; done on ${good.join(', ') || 'none'}`);
}
