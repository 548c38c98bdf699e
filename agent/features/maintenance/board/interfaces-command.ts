/** `robonet node interfaces`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { changeInterfaces } from './public/changes.ts';
import type { NodeInterfaces } from './public/schemas.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { pad, printable } from '#core/terminal/table.ts';
import { needsReboot, STATES } from './public/change.ts';
import { type InterfaceName, INTERFACES } from './public/names.ts';

export async function runInterfaces(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const node = invocation.argument(0) ?? '';
  const change = { enable: namesIn(invocation.texts('enable')), disable: namesIn(invocation.texts('disable')) };
  if (change.enable.length + change.disable.length > 0)
    return runChange(changeInterfaces, { node, change, reason: invocation.text('reason') }, invocation, context, {
      asks: 'always',
      document: 'node-interfaces',
      print: ({ result }) => result && printInterfaces(result, context),
    });
  const report = await clientFor(invocation).call('board.interfaces', { node }, { signal: context.signal });
  context.output.document('node-interfaces', report);
  printInterfaces(report, context);
  return EXIT.ok;
}

function printInterfaces({ node, interfaces }: NodeInterfaces, { output }: VerbContext): void {
  output.line(...interfaces.map(({ name, state }) => `${pad(name, 8)}${STATES[state]}`));
  if (interfaces.some(needsReboot)) output.note(printable(`Next: robonet reboot --on ${node}`));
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
    throw new Fault(ERROR_CODE.invalidCommandLine, `there is no interface "${word}"`, {
      next: `Use ${INTERFACES.join(', ')}.`,
    });
  });
}
