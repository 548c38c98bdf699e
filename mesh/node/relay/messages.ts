/** The messages of the gossip topic RELAY (docs/internals/protocols/relay.md). Readers ignore unknown kinds and fields. */
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { intField, listField, mapOf, strField, strOf } from '#core/msgpack/fields.ts';
import type { RmpMap } from '#core/msgpack/value.ts';
import { type AidText, parseAid } from '#mesh/hcth/identity-text.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';

export type RelayMessage =
  /** Asks which member has a direct link to `member`. */
  | { readonly kind: 'find'; readonly member: AidText }
  | { readonly kind: 'found'; readonly member: AidText; readonly via: AidText }
  /** Asks the receiver to extend a new circuit to `member`. */
  | { readonly kind: 'connect'; readonly circuit: number; readonly member: AidText }
  /** Announces a new circuit that comes from `member`. */
  | { readonly kind: 'incoming'; readonly circuit: number; readonly member: AidText }
  /**
   * Announces a new circuit that carries a joining machine's connection. `remote` and `local` are that connection's
   * addresses at the sender.
   */
  | { readonly kind: 'joining'; readonly circuit: number; readonly remote: string; readonly local: string }
  /** Sent by a remote device: `uplink` if the receiver is its watcher, `standby` if not. */
  | { readonly kind: 'uplink' | 'standby' }
  | { readonly kind: 'attached'; readonly member: AidText; readonly via: AidText }
  | { readonly kind: 'detached' | 'stopped'; readonly member: AidText }
  /** Sent by a watcher to a remote device: the members that are not up, by {@link shortId}. */
  | { readonly kind: 'absent'; readonly down: readonly string[]; readonly stopped: readonly string[] };

const SHORT_ID_LENGTH = 10;
const TEXT_BYTES_MAX = 80;

export function shortId(member: AidText): string {
  return member.slice(-SHORT_ID_LENGTH);
}

export function encodeRelayMessage(message: RelayMessage): Uint8Array {
  return encodeRmp({ ...message });
}

export function decodeRelayMessage(body: Uint8Array): RelayMessage | undefined {
  const decoded = decodeRmp(body);
  const map = decoded.kind === 'ok' ? mapOf(decoded.value) : undefined;
  if (map === undefined) return undefined;
  const kind = strField(map, 'kind', TEXT_BYTES_MAX) ?? '';
  const member = identity(map, 'member');
  const circuit = intField(map, 'circuit');
  switch (kind) {
    case 'uplink':
    case 'standby':
      return { kind };
    case 'find':
    case 'detached':
    case 'stopped':
      return member === undefined ? undefined : { kind, member };
    case 'found':
    case 'attached': {
      const via = identity(map, 'via');
      return member === undefined || via === undefined ? undefined : { kind, member, via };
    }
    case 'connect':
    case 'incoming':
      return member === undefined || circuit === undefined ? undefined : { kind, circuit, member };
    case 'joining': {
      const remote = strField(map, 'remote', TEXT_BYTES_MAX);
      const local = strField(map, 'local', TEXT_BYTES_MAX);
      if (circuit === undefined || remote === undefined || local === undefined) return undefined;
      return { kind, circuit, remote, local };
    }
    case 'absent': {
      const down = shortIds(map, 'down');
      const stopped = shortIds(map, 'stopped');
      return down === undefined || stopped === undefined ? undefined : { kind, down, stopped };
    }
    default:
      return undefined;
  }
}

function identity(map: RmpMap, key: string): AidText | undefined {
  const text = strField(map, key, TEXT_BYTES_MAX);
  return text === undefined || parseAid(text) === undefined ? undefined : text;
}

function shortIds(map: RmpMap, key: string): readonly string[] | undefined {
  return listField(map, key, LIMITS.absentMax)?.flatMap((value) => strOf(value, SHORT_ID_LENGTH) ?? []);
}
