import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { INTERFACES } from './public/names.ts';

const interfaces: VerbSpec = {
  name: 'interfaces',
  summary: "show a node's I²C, SPI, 1-Wire and serial port, or turn them on or off",
  description: `The names are ${INTERFACES.join(', ')}. A change needs an approval, and some take effect only after a reboot.`,
  arguments: [{ form: '<node>', text: 'name, fingerprint or identity of a node', complete: nodeNames }],
  options: [
    { flags: '--enable <names>', text: 'turn these on (repeatable)', repeatable: true },
    { flags: '--disable <names>', text: 'turn these off (repeatable)', repeatable: true },
    ...highRiskOptions,
  ],
  examples: [
    ['robonet node interfaces shed', 'what is on, and what its system supports'],
    ['robonet node interfaces shed --enable i2c,1-wire', 'for sensors'],
    ['robonet node interfaces attic-pi --disable uas', 'for a USB disk that hangs a Pi'],
  ],
  exits: [[EXIT.badInput, 'no such node'], agentSilent, notApproved],
  run: async (invocation, context) => (await import('./interfaces-command.ts')).runInterfaces(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ parent: 'node', commands: [interfaces] }];
