/** The mesh version that each kind of log entry needs, and the entry that raises the version. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { MESH_VERSION, MESH_VERSION_MAX } from '#mesh/wire/mesh-version.ts';

export const VERSION_ENTRY = 'mesh-version';

/** Every kind this agent can apply. A committed entry of any other kind halts the ledger. */
const ENTRY_VERSIONS: Readonly<Record<string, number>> = {
  'raft-noop': 1,
  'raft-config': 1,
  'raft-digest': 1,
  'raft-repair': 1,
  genesis: 1,
  token: 1,
  'token-revoke': 1,
  admit: 1,
  promote: 1,
  scores: 1,
  suspend: 1,
  confirm: 1,
  remove: 1,
  close: 1,
  rotate: 1,
  voter: 1,
  bar: 1,
  unbar: 1,
  settle: 1,
  rename: 1,
  setting: 1,
  'approval-request': 1,
  'approval-commit': 1,
  'approval-veto': 1,
  'approval-outcome': 1,
  'site-seats': 1,
  'site-ask': 1,
  'site-mail': 1,
  'site-answer': 1,
  'site-trust': 1,
  [VERSION_ENTRY]: 1,
  verify: 2,
  grant: 2,
  'rights-policy': 2,
  'approval-endorsement': 2,
  store: 2,
  checkpoint: 2,
};

/** Returns the mesh version that a kind of log entry needs, or undefined if this agent does not know the kind. */
export function entryVersion(kind: string): number | undefined {
  return Object.hasOwn(ENTRY_VERSIONS, kind) ? ENTRY_VERSIONS[kind] : undefined;
}

/** The refusal for something that needs a newer mesh version; undefined if the mesh has it. */
export function versionRefusal(
  version: number,
  needed: number,
  what: string,
): { readonly code: typeof ERROR_CODE.meshVersionTooOld; readonly text: string } | undefined {
  return version >= needed
    ? undefined
    : {
        code: ERROR_CODE.meshVersionTooOld,
        text: `${what} needs mesh version ${needed}; this mesh is at version ${version}`,
      };
}

/** Why this agent cannot follow a mesh of that version; null if it can. */
export function unsupportedVersion(version: number): string | null {
  return version <= MESH_VERSION
    ? null
    : `the mesh is at version ${version}, and this agent supports up to ${MESH_VERSION}`;
}

export function encodeVersionEntry(version: number): { readonly kind: string; readonly body: Uint8Array } {
  return { kind: VERSION_ENTRY, body: encodeFields({ v: version }) };
}

/** The version that the entry raises the mesh to; undefined if it is malformed. */
export function decodeVersionEntry(body: Uint8Array): number | undefined {
  const fields = readFields(body);
  const version = fields.integer('v', 2, MESH_VERSION_MAX);
  return fields.readable ? version : undefined;
}
