/** The services whose definition and data need an admin's key or an approval (docs/internals/authority.md#protected-services). */
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import type { FeatureStore } from '../store/store.ts';
import { pack, unpack } from '../codec/payload.ts';
import type { Principal } from '../contract/principal.ts';

interface WithStore {
  readonly store: FeatureStore;
}

/**
 * The key prefix, within the services feature, that marks a service as protected. The mark outlives the service, as its
 * data does.
 */
export const PROTECTED_KEYS = 'trusted/protected/';

/** Returns the key of a service's protection mark. Volumes named `SERVICE@NODE` share the mark of their service. */
const keyOf = (service: string): string => `services/${PROTECTED_KEYS}${service.replace(/@.*/, '')}`;

export function isProtected({ store }: WithStore, service: string): boolean {
  return store.raw.local.get(keyOf(service)) !== undefined;
}

export function protectedServices({ store }: WithStore): readonly string[] {
  return store.raw.local.list(keyOf('')).entries.map(({ key }) => key.slice(keyOf('').length));
}

export async function protect(platform: WithStore, service: string): Promise<void> {
  if (!isProtected(platform, service)) await platform.store.raw.put(keyOf(service), pack(true));
}

/** Whether a service of this name exists, or has left a record at its removal. */
export function hasBeenDeployed({ store }: WithStore, service: string): boolean {
  return ['definitions', 'histories', 'sealings'].some(
    (kind) => store.raw.local.get(`services/trusted/${kind}/${service}`) !== undefined,
  );
}

/** Whether the app waits for its data from Docker, which this principal is moving in. */
export function isMovingIn({ store }: WithStore, service: string, { name, node }: Principal): boolean {
  const entry = store.raw.local.get(`services/trusted/definitions/${service}`);
  const { movingIn } = (entry === undefined ? {} : unpack(entry.value)) as { movingIn?: { by: string; node: string } };
  return movingIn?.by === name && movingIn.node === node;
}

interface PairedDevice {
  readonly role?: string;
  readonly isConfirmed?: boolean;
}

/** Returns the pairing record of the browser that has this operator key. The record remains after a revocation. */
export function deviceOf({ store }: WithStore, key: string | undefined): PairedDevice | undefined {
  if (key === undefined) return undefined;
  const entry = store.raw.local.get(`ui/approved/devices/${formatPublicKey(Buffer.from(key, 'hex'))}`);
  return entry && (unpack(entry.value) as PairedDevice);
}

/** Whether an admin has closed the app to managers. */
export function isReserved({ store }: WithStore, service: string): boolean {
  return store.raw.local.get(`ui/approved/reserved/${service.replace(/@.*/, '')}`) !== undefined;
}

/**
 * Whether the principal is a browser paired as a manager. Use it for a request from another node, which does not carry
 * `isManager`.
 */
export function isPairedManager(platform: WithStore, { key, role, via }: Principal): boolean {
  return role === 'user' && via === undefined && deviceOf(platform, key)?.role === 'manager';
}
