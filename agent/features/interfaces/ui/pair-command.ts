/** `robonet ui pair` and `devices`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { checkedOperator } from '#agent/features/cluster/approvals/public/operators.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { qrLines } from '#agent/lib/qr/qr-code.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { RECOVERY_LETTERS } from './codes.ts';
import { operatorRoleOf, RIGHTS, roleNamed } from './device-roles.ts';
import * as pairing from './pairing.ts';
import { devicePairing } from './pairing-kind.ts';

export async function pairDevice(invocation: Invocation, context: VerbContext): Promise<number> {
  const { signal } = context;
  const client = clientFor(invocation);
  const isRecoveryCode = invocation.flag('recovery');
  const role = isRecoveryCode ? 'admin' : roleNamed(invocation.text('role'));
  const url = await pairing.pageAddress(client);
  const name = invocation.argument(0) ?? (await pairing.freeName(client, isRecoveryCode ? 'printed-code' : 'phone'));
  // Any unused key gives the same preview.
  const operator = checkedOperator(name, operatorRoleOf(role), formatPublicKey(new Uint8Array(32)));
  const approval = await client.call('approvals.preview', { kind: 'operator-add', operator }, { signal });
  return runLocalChange(
    {
      method: 'ui.add-device',
      plan: { steps: [`pair the device ${name} as ${role}`], warnings: [RIGHTS[role]], approval },
      asks: role === 'admin' ? 'always' : undefined,
      run: () => pair({ name, role, isRecoveryCode, url }, client, context),
    },
    invocation,
    context,
  );
}

interface Pairing {
  readonly name: string;
  readonly role: ReturnType<typeof roleNamed>;
  readonly isRecoveryCode: boolean;
  /** The address of the page. */
  readonly url: string;
}

async function pair(
  { name, role, isRecoveryCode, url }: Pairing,
  client: AgentClient,
  context: VerbContext,
): Promise<undefined> {
  const { output, signal } = context;
  const code = pairing.newCode(isRecoveryCode ? RECOVERY_LETTERS : undefined);
  const link = isRecoveryCode ? url : `${url}/#pair=${code}`;
  if (!isRecoveryCode) await pairing.openPairing(client, code);
  output.note(...(isRecoveryCode ? [pairing.recoveryAdvice(url)] : pairing.pairingSteps(url)));
  output.document('ui-pairing', { url: link, code });
  const scanned = isRecoveryCode ? pairing.entryOf(url) : pairing.pairingLink(url, code);
  output.line(...qrLines(scanned), link, `Code: ${code}`);
  const key = isRecoveryCode ? pairing.recoveryKeyOf(code) : await pairing.receiveKey(client, code, signal);
  const device = { name, role, key, ...(isRecoveryCode && { isRecoveryCode }) } as const;
  await operate(client, devicePairing, device, context);
  output.document('ui-paired', { name, role, key });
  output.line(`Paired ${name} as ${role}.`);
  output.note(`If it is lost, run \`robonet operator revoke ${name}\`.`);
  return undefined;
}

export async function listDevices(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const status = await clientFor(invocation).call('ui.status', {}, { signal });
  const rows = status.devices.map((each) => [
    printable(each.name),
    each.role,
    formatTimestamp(each.pairedAt),
    pairing.stateOf(each),
  ]);
  output.document('ui-status', status);
  output.line(status.url === null ? 'The page is off.' : `The page is at ${status.url}`);
  for (const name of status.reserved ?? []) output.line(printable(`${name} is reserved for admins.`));
  if (rows.length === 0) output.note('No browser is paired. Run `robonet ui pair`.');
  else output.table(['NAME', 'ROLE', 'PAIRED', 'STATE'], rows);
  return undefined;
}
