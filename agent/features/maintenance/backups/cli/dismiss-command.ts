import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { dismissRestores } from '../public/changes.ts';

/** Runs `--dismiss`, which ends the reports on stopped restores, and `--cancel`, which also ends running restores. */
export function dismiss(invocation: Invocation, context: VerbContext): Promise<number> {
  const input = { app: invocation.text('app'), endsRunning: invocation.flag('cancel') };
  return runChange(dismissRestores, input, invocation, context, { document: 'store-transfer' });
}
