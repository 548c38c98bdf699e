/** `robonet ui pair` and `devices`. */
import { createHash, createHmac, randomBytes } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved, dryRun } from '#agent/features/cluster/approvals/public/approval.ts';
import { checkedOperator, recordOperator } from '#agent/features/cluster/approvals/public/operators.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { TRUST_PATH } from '#agent/features/deploy/ingress/public/https.ts';
import { qrLines } from '#agent/lib/qr/qr-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { DEVICE_ROLES, type DeviceRole, operatorRoleOf } from './device-roles.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';

const RIGHTS: Readonly<Record<DeviceRole, string>> = {
  viewer: 'A viewer can look, and change nothing.',
  manager:
    'A manager runs apps, files and backups. Grants, secrets and what cannot be undone need an admin (--role admin).',
  admin:
    "An admin device can do and approve everything. The nodes supply the page's code, so one compromised node could use this device to take over the mesh.",
};

export async function pairDevice(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const role = DEVICE_ROLES.find((each) => each === invocation.text('role')) ?? 'manager';
  const { url } = await client.call('ui.status', {}, { signal });
  if (url === null)
    throw new Fault(errors['RN-UI-003'], 'the web page is off', { next: 'Run `robonet ui enable` first.' });
  const name = invocation.argument(0) ?? (await freeName(client));
  // Any unused key gives the same preview.
  const operator = checkedOperator(name, operatorRoleOf(role), formatPublicKey(new Uint8Array(32)));
  const order = { kind: 'operator-add', operator } as const;
  await client.call('approvals.preview', order, { signal });
  output.note(RIGHTS[role]);
  if (invocation.flag('dryRun')) return dryRun(client, order, context, `pair the device ${name} as ${role}`);
  if (role === 'admin' && !invocation.flag('yes')) await confirm(signal);

  const key = await receiveKey(client, url, context);
  // The device's record has no effect until its key is an operator's, so an interruption leaves it no rights.
  const { request } = await client.call('ui.add-device', { key, role }, { signal });
  await approved(client, { request, value: null }, context);
  await recordOperator(client, { ...operator, key }, context);
  output.document('ui-paired', { name, role, key });
  output.line(`Paired ${name} as ${role}.`);
  output.note(`If it is lost, run \`robonet operator revoke ${name}\`.`);
  return undefined;
}

async function receiveKey(client: AgentClient, url: string, { output, signal }: VerbContext): Promise<string> {
  const code = randomBytes(16).toString('base64url');
  const id = createHash('sha256').update(code).digest('base64url');
  const link = `${url}/#pair=${code}`;
  await client.call('ui.open-pairing', { id }, { signal });
  output.note(
    `1. On a new device, first install the mesh's certificate from ${url.replace('https:', 'http:')}${TRUST_PATH}`,
    `2. Scan this code, or open the link. It works once, within ${formatDuration(UI_LIMITS.pairingMs)}. Ctrl-C cancels.`,
  );
  output.document('ui-pairing', { url: link });
  output.line(...qrLines(link), link);
  const { key, proof } = await client.call('ui.await-pairing', { id }, { signal, timeoutMs: 0 });
  // Every member can read the id, and could offer a key of its own.
  if (proof !== createHmac('sha256', code).update(key).digest('base64url'))
    throw new Fault(errors['RN-UI-003'], 'a key was offered by someone who has not seen the code');
  return key;
}

async function freeName(client: AgentClient): Promise<string> {
  const taken = (await client.call('approvals.operators', {})).map(({ name }) => name);
  let name = 'phone';
  for (let number = 2; taken.includes(name); number += 1) name = `phone-${number}`;
  return name;
}

export async function listDevices(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const status = await clientFor(invocation).call('ui.status', {}, { signal });
  const rows = status.devices.map(({ name, role, pairedAt, isSignedOut }) => [
    printable(name),
    role,
    formatTimestamp(pairedAt),
    isSignedOut ? 'signed out' : 'paired',
  ]);
  output.document('ui-status', status);
  output.line(status.url === null ? 'The page is off.' : `The page is at ${status.url}`);
  if (rows.length === 0) output.note('No device is paired. Run `robonet ui pair`.');
  else output.table(['NAME', 'ROLE', 'PAIRED', 'STATE'], rows);
  return undefined;
}
