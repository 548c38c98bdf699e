/** `robonet node interfaces`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runOperation } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { pad, printable } from '#core/terminal/table.ts';
import { describeChange, needsReboot, STATES } from './public/change.ts';
import { type InterfaceName, INTERFACES } from './public/names.ts';

export async function runInterfaces(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const node = invocation.argument(0) ?? '';
  const input = { enable: namesIn(invocation.texts('enable')), disable: namesIn(invocation.texts('disable')) };
  if (input.enable.length + input.disable.length > 0) {
    const what = describeChange(await client.call('board.interfaces', { node }, { signal }), input);
    const request = await runOperation(invocation, context, { name: 'board.change', input, nodes: [node], what });
    if (request === null) return EXIT.ok;
  }
  const report = await client.call('board.interfaces', { node }, { signal });
  output.document('node-interfaces', report);
  output.line(...report.interfaces.map(({ name, state }) => `${pad(name, 8)}${STATES[state]}`));
  if (report.interfaces.some(needsReboot)) output.note(printable(`Next: robonet reboot --on ${report.node}`));
  return EXIT.ok;
}

function namesIn(lists: readonly string[]): InterfaceName[] {
  const words = new Set(
    lists.flatMap((list) =>
      list
        .normalize('NFKC')
        .toLowerCase()
        .split(/\s*,\s*/),
    ),
  );
  return [...words].map((word) => {
    const name = INTERFACES.find((each) => each === word);
    if (name !== undefined) return name;
    throw new Fault('RN-CLI-001', `there is no interface "${word}"`, { next: `Use ${INTERFACES.join(', ')}.` });
  });
}
