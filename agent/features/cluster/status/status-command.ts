/** `status` and `nodes`: the mesh at a glance, problems first. */
import { federatedLines } from './public/federated.ts';
import { clientFor } from '#agent/cli/connection.ts';
import {
  closedWords,
  isRestricted,
  machineWords,
  onlineWords,
  roleWords,
  rttWords,
  trustWords,
} from '#agent/cli/node-text.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { printStatus, healthWords } from './public/print-status.ts';
import { readCheckedStatus } from './public/read-status.ts';
import { isFailing } from './public/verdict.ts';

/** `robonet status`. */
export async function showStatus(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const client = clientFor(invocation);
  // The figures then come from the same answers of the members.
  const status = await readCheckedStatus(client, signal);
  const [overview, availability] = await Promise.all([
    // The problems are shown even if these figures fail.
    client.call('status.overview', {}, { signal }).catch(() => []),
    client.call('status.availability', {}, { signal }).catch(() => []),
  ]);
  printStatus(status, output, overview, availability);
  return isFailing(status) ? EXIT.failed : EXIT.ok;
}

/** `robonet nodes`. */
export async function showNodes(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const status = await (output.json ? client.call('status', {}, { signal }) : readCheckedStatus(client, signal));
  output.document('nodes', {
    mesh: status.mesh,
    nodes: status.nodes,
    federated: status.federated,
    closed: status.closed,
    barred: status.barred,
  });
  const now = systemClock.wall();
  const showsTrust = output.verbose || status.nodes.some(isRestricted);
  const rows = status.nodes.map((node) => [
    printable(node.name),
    node.fingerprint,
    onlineWords(node, now, output.palette),
    roleWords(node),
    ...(showsTrust ? [trustWords(node)] : []),
    rttWords(node),
    machineWords(node),
    healthWords(node, status, output),
  ]);
  output.line(
    ...renderTable(
      ['NAME', 'FINGERPRINT', 'ONLINE', 'ROLE', ...(showsTrust ? ['TRUST'] : []), 'RTT', 'MACHINE', 'CONDITION'],
      rows,
      output.palette.dim,
    ),
    ...federatedLines(status.federated, output.palette.dim),
    ...(status.barred.length === 0
      ? []
      : [
          '',
          'banned identities:',
          ...status.barred.map(({ name, fingerprint, reason, hardware }) =>
            printable(
              `  ${name} (${fingerprint}): ${reason}${hardware === null ? '' : `; hardware also banned (${hardware})`}`,
            ),
          ),
        ]),
    ...(status.closed.length === 0
      ? []
      : ['', 'closed identities:', ...status.closed.map((closed) => `  ${closedWords(closed)}`)]),
  );
  return undefined;
}
