/** What the commands that name or wait for an operation declare. */
import { agentSilent } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { ArgumentSpec, VerbSpec } from '#core/node/command-line/verb.ts';

export const operationId: ArgumentSpec = {
  form: '<id>',
  text: 'from `robonet operations`; the first digits are enough',
};

export const waitExits: NonNullable<VerbSpec['exits']> = [
  [EXIT.tryAgain, 'it is stuck, and goes on once it can'],
  [EXIT.partlyFailed, 'it has finished, but has left something out'],
  agentSilent,
];
