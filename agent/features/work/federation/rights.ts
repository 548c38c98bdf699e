/** The rights of another mesh, as people type and read them. */
import { SITE_LIMIT } from '#agent/features/work/tasks/public/sites.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';

export function rightsWords(rights: readonly string[]): string {
  return rights.map((right) => right.replace(SITE_LIMIT, '$1=$2')).join(', ');
}

export function rightsOf(typed: string, rights: readonly string[]): readonly string[] {
  const named = typed === 'nothing' || typed === '' ? [] : typed.split(',').map((right) => right.trim());
  const wrong = named.find((right) => !rights.includes(right) && !SITE_LIMIT.test(right));
  // If a limit is given more than once, its last value is kept.
  const stored = new Map(named.map((right) => [right.replace(SITE_LIMIT, '$1'), right.replace('=', '-')]));
  if (wrong === undefined) return [...stored.values()].toSorted();
  const suggestion = nearest(wrong, rights);
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    `'${printable(wrong)}' is not one of ${rights.join(', ')}${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
  );
}
