/** Encrypts and decrypts the values of a definition (docs/internals/services.md#encryption). Pure. */
import * as z from 'zod';
import type { DataKey, DataKeys } from '#agent/features/security/secrets/contract.ts';
import { decryptText, encryptText } from '#agent/lib/secrets/data-cipher.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { HIDDEN } from './hidden-values.ts';
import type { ServiceSpec } from './spec.ts';
import { valuesOf, withValues } from './values.ts';
import { versionOf } from './versions.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';

/** The mesh version from which every agent reads encrypted definitions. */
export const SEALING_VERSION = 4;

type Keys = Pick<DataKeys, 'get'>;

const valuesByPlace = z.record(z.string(), z.string());

/** A key decrypts only for its own app. Otherwise a member could copy a ciphertext into an app that it controls. */
export const isKeyOf = (app: string, key: string): boolean => appOfSecret(key) === app;

/** Whether two definitions differ only in their replicas, their stopped containers and their published name. */
export function isSameButForScale(a: ServiceSpec, b: ServiceSpec): boolean {
  const scale = { replicas: 0, publish: undefined, stopped: undefined };
  return canonicalJson({ ...a, ...scale }) === canonicalJson({ ...b, ...scale });
}

/** Returns an app's definition with its values encrypted. It keeps its version. */
export function sealSpec(spec: ServiceSpec, key: DataKey | undefined): ServiceSpec {
  if (key === undefined || spec.containers === undefined || spec.sealed !== undefined) return spec;
  const values = valuesOf(spec);
  if (values.size === 0) return spec;
  const ciphertext = encryptText(key.value, canonicalJson(Object.fromEntries(values)));
  return withCiphertext(spec, { key: key.name, version: versionOf(spec), values: ciphertext });
}

/** Returns the definition with these encrypted values in place of its own. */
export function withCiphertext(spec: ServiceSpec, sealed: NonNullable<ServiceSpec['sealed']>): ServiceSpec {
  return { ...withValues(spec, () => HIDDEN), sealed };
}

/**
 * Returns the definition with its values, without checking its version. Undefined if this node lacks the key, or if
 * the values were encrypted for other places than the definition has.
 */
export function decryptSpec(name: string, spec: ServiceSpec, keys: Keys): ServiceSpec | undefined {
  const { sealed, ...outline } = spec;
  const key = sealed !== undefined && isKeyOf(name, sealed.key) ? keys.get(sealed.key) : undefined;
  if (sealed === undefined || key === undefined) return undefined;
  try {
    const values = valuesByPlace.parse(JSON.parse(decryptText(key.value, sealed.values)));
    const hasSamePlaces =
      new Set(valuesOf(outline).keys()).symmetricDifference(new Set(Object.keys(values))).size === 0;
    return hasSamePlaces ? withValues(outline, (_, place) => values[place] ?? '') : undefined;
  } catch {
    // Any trusted member can write a definition. One that was altered must not keep the others from being read.
    return undefined;
  }
}

/** Returns the definition with its values. It stays encrypted unless it decrypts to the version that it claims to be. */
export function openSpec(name: string, spec: ServiceSpec, keys: Keys): ServiceSpec {
  const opened = decryptSpec(name, spec, keys);
  return opened !== undefined && versionOf(opened) === versionOf(spec) ? opened : spec;
}
