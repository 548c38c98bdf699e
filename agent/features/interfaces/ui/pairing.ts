/** The steps of a pairing, for the command and the page (docs/internals/ui.md#devices). */
import { createHmac, hash, randomBytes } from 'node:crypto';
import { TRUST_PATH } from '#agent/features/deploy/ingress/public/https.ts';
import type { ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { CODE_LETTERS, formatCode, PAIRING_LETTERS, recoveryMessage } from './codes.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';
import type { DeviceView } from './contract.ts';
import { type NewDevice, operatorOf } from './pairing-kind.ts';

type Api = ApiCaller<ClientOptions>;

export const pairingIdOf = (code: string): string => hash('sha256', code, 'base64url');

export function newCode(letters = PAIRING_LETTERS): string {
  return formatCode(Array.from(randomBytes(letters), (byte) => CODE_LETTERS[byte % CODE_LETTERS.length]).join(''));
}

export function recoveryKeyOf(code: string): string {
  return formatPublicKey(createNodeCrypto().signKey(hash('sha256', recoveryMessage(code), 'buffer')).publicKey);
}

/** Returns the page's URL, under the mesh's domain if that domain has a certificate. Throws if the page is off. */
export async function pageAddress(api: Api): Promise<string> {
  const { url } = await api.call('ui.status', {});
  if (url === null)
    throw new Fault(errors.browserNotPaired, 'the web page is off', {
      next: inTerminal('Run `robonet ui enable` first.'),
    });
  return (await api.call('ingress.list', {})).find(({ links }) => links.includes(url))?.links[0] ?? url;
}

/**
 * Returns the URL that a new browser opens first. It does not trust a `.local` name yet, so it begins with plain HTTP,
 * where it is offered the certificate.
 */
export const entryOf = (url: string): string => (url.endsWith('.local') ? url.replace('https:', 'http:') : url);

/** Returns the link, including the pairing code, that the QR code holds. */
export const pairingLink = (url: string, code: string): string =>
  `${entryOf(url)}${url.endsWith('.local') ? TRUST_PATH : '/'}#pair=${code}`;

export function pairingSteps(url: string): readonly string[] {
  const scan = `Scan the QR code, or open ${entryOf(url)} and type the code. It works once, within ${formatDuration(UI_LIMITS.pairingMs)}.`;
  return url.endsWith('.local') ? [scan, "If the device does not find that name, open a node's IP address."] : [scan];
}

export const recoveryAdvice = (url: string): string =>
  `Print this code or write it down, and keep it safe. Whoever types it at ${entryOf(url)} becomes an admin. It is not shown again.`;

export const openPairing = (api: Api, code: string): Promise<null> =>
  api.call('ui.open-pairing', { id: pairingIdOf(code) });

export async function receiveKey(api: Api, code: string, signal?: AbortSignal): Promise<string> {
  const { key, proof } = await api.call(
    'ui.await-pairing',
    { id: pairingIdOf(code) },
    { ...(signal && { signal }), timeoutMs: 0 },
  );
  // Every node can read the pairing ID, and could offer a key of its own.
  if (proof !== createHmac('sha256', code).update(key).digest('base64url'))
    throw new Fault(errors.browserNotPaired, 'a key was offered by someone who has not seen the code');
  return key;
}

/** Pairs a browser with two approved calls instead of an operation, for a mesh that has no admin yet. */
export async function addDevice(callApproved: ApiCaller['call'], device: NewDevice): Promise<void> {
  const { name: _name, ...record } = device;
  await callApproved('ui.add-device', record);
  await callApproved('approvals.add-operator', operatorOf(device));
}

export async function freeName(api: Api, wanted: string): Promise<string> {
  const taken = (await api.call('approvals.operators', {})).map(({ name }) => name);
  let name = wanted;
  for (let number = 2; taken.includes(name); number += 1) name = `${wanted}-${number}`;
  return name;
}

export function stateOf({ role, isSignedOut, isConfirmed }: DeviceView): 'signed out' | 'unconfirmed' | 'paired' {
  if (isSignedOut) return 'signed out';
  return role === 'manager' && isConfirmed === false ? 'unconfirmed' : 'paired';
}
