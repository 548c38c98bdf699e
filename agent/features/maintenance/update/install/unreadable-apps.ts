/** Refuses a rollback to a release that would stop apps because it cannot read their definitions. */
import type { AgentClient } from '#agent/api/client.ts';
import { newOptionOf } from '#agent/features/deploy/services/public/new-options.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { Release } from './release.ts';

/** Returns a version without its patch number, which changes no format. */
const seriesOf = ({ version }: Release): string => version.split('.').slice(0, 2).join('.');

export async function refuseUnreadableApps(
  from: Release,
  to: Release,
  client: AgentClient,
  signal: AbortSignal,
): Promise<void> {
  if (seriesOf(to).localeCompare(seriesOf(from), 'en', { numeric: true }) >= 0) return;
  // An agent that does not answer may be the reason for the rollback.
  const services = (await client.call('services.list', {}, { signal }).catch(ignoreFault)) ?? [];
  const unreadable = services.flatMap(({ name, spec }) => {
    const option = newOptionOf(spec);
    return option === undefined ? [] : [`${name} (${option})`];
  });
  if (unreadable.length === 0) return;
  throw new Fault(ERROR_CODE.cannotSelfUpdate, `release ${to.version} cannot run ${unreadable.join(', ')}`, {
    next: advise`${inTerminal('Keep this release, or add --downgrade.')} These apps may then stop until the node is updated again; their data stays.`,
  });
}
