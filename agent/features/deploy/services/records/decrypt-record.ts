/** Decrypts the definitions in a stored or requested record, for an approver. Pure. */
import type { DataKeys } from '#agent/features/security/secrets/contract.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { isRecord } from '#core/bytes/json.ts';
import { openSpec } from '../public/sealed-spec.ts';
import { packSpec, storedSpec } from '../public/stored-spec.ts';
import { mapRecord } from '../public/values.ts';
import { KEYS } from './records.ts';

/** Returns a definition or a placement as it would be stored without a key. Any other value is returned as it is. */
export function decryptRecord(key: string, value: Uint8Array, keys: Pick<DataKeys, 'get'>): Uint8Array {
  const prefix = [KEYS.definitions, KEYS.placements].find((each) => key.startsWith(each));
  const record = prefix === undefined ? undefined : decoded(value);
  if (prefix === undefined || !isRecord(record)) return value;
  const open = (stored: unknown): unknown => {
    const spec = storedSpec.safeParse(stored).data;
    return spec?.sealed === undefined ? stored : packSpec(openSpec(key.slice(prefix.length), spec, keys));
  };
  if (prefix === KEYS.definitions)
    return pack(mapRecord(record, (each, field) => (field === 'spec' || field === 'previous' ? open(each) : each)));
  const { versions } = record;
  return isRecord(versions) ? pack({ ...record, versions: mapRecord(versions, open) }) : value;
}

/** The requester chose every byte, so they may be no MessagePack. */
function decoded(value: Uint8Array): unknown {
  try {
    return unpack(value.subarray());
  } catch {
    return undefined;
  }
}
