/**
 * Encodes HELLO, which is plaintext from an unauthenticated peer and is therefore kept small. The initiator offers a
 * list of versions and the responder returns one number, which also distinguishes the two messages.
 */
import { binField, intField, intOf, listField } from '#core/msgpack/fields.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { RmpMap } from '#core/msgpack/value.ts';
import { type Decoded, refused } from '../decoded.ts';
import { HELLO_BYTES_MAX, VERSIONS_OFFERED_MAX } from '../limits.ts';
import type { Hello, HelloMode } from '../message.ts';
import { type DocumentCodec, decodeDocument } from './document.ts';

export const MESH_TAG_BYTES = 8;
/** The length in bytes of an invitation's public id. */
export const TOKEN_ID_BYTES = 8;
export const HELLO_RANDOM_BYTES = 16;
const VERSION_MAX = 255;

/** Encodes the payload of a HELLO frame. */
export function encodeHello(hello: Hello): Uint8Array {
  return encodeRmp({
    fb: hello.features,
    m: hello.meshTag,
    md: hello.mode,
    r: hello.random,
    tid: hello.tokenId ?? undefined,
    v: hello.answer ? (hello.versions[0] ?? 0) : [...hello.versions],
  });
}

export function decodeHello(payload: Uint8Array): Decoded<Hello> {
  if (payload.length > HELLO_BYTES_MAX) {
    return refused('FRAME_SIZE', `HELLO of ${payload.length} bytes exceeds the limit of ${HELLO_BYTES_MAX}`);
  }
  return decodeDocument(form, payload);
}

const form: DocumentCodec<Hello> = { name: 'HELLO', fields: null, mode: 'signed', read: readHello };

function readHello(map: RmpMap): Hello | undefined {
  const meshTag = binField(map, 'm', MESH_TAG_BYTES);
  const mode = modeOf(map);
  const features = intField(map, 'fb');
  const random = binField(map, 'r', HELLO_RANDOM_BYTES);
  const versions = versionsOf(map);
  const tokenId = binField(map, 'tid', TOKEN_ID_BYTES) ?? null;
  if (
    meshTag === undefined ||
    mode === undefined ||
    features === undefined ||
    random === undefined ||
    versions === undefined
  )
    return undefined;
  const answer = !Array.isArray(map.get('v'));
  // Only an initiator in mode 1 names a token.
  if ((tokenId !== null) !== (mode === 1 && !answer) || (tokenId === null && map.has('tid'))) return undefined;
  return { kind: 'hello', answer, versions, meshTag, mode, tokenId, features, random };
}

function modeOf(map: RmpMap): HelloMode | undefined {
  const mode = map.get('md');
  return mode === 0 || mode === 1 || mode === 2 ? mode : undefined;
}

function versionsOf(map: RmpMap): readonly number[] | undefined {
  const single = intField(map, 'v', 1, VERSION_MAX);
  if (single !== undefined) return [single];
  const versions = listField(map, 'v', VERSIONS_OFFERED_MAX)?.map((item) => intOf(item, 1, VERSION_MAX));
  return versions !== undefined && versions.length > 0 && versions.every((item) => item !== undefined)
    ? versions
    : undefined;
}
