/** Selects the online nodes to which a grant can be given. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { withoutNewcomers } from '#agent/platform/peers/newcomers.ts';
import { select } from '#agent/platform/peers/selection.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Party } from './public/task.ts';

export const namesOf = (nodes: readonly Party[]): string => nodes.map(({ name }) => name).join(', ');
export const idsOf = (nodes: readonly Party[]): readonly string[] => nodes.map(({ aid }) => aid);

export async function onlineNodes(api: ApiCaller, needs: string, on: readonly string[]): Promise<readonly Party[]> {
  const selected = select(await api.call('status', {}), { needs, on });
  const online = (on.length > 0 ? selected : withoutNewcomers(selected)).filter(
    ({ self, liveness }) => self || liveness === 'up',
  );
  if (online.length === 0)
    throw new Fault(ERROR_CODE.noNodeAcceptsTask, `${namesOf(selected)}: offline`, {
      next: inTerminal('Bring the node online, or name another with --on.'),
    });
  return online.map(({ aid, name }) => ({ aid, name }));
}
