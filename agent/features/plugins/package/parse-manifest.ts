/** Reads the text of plugin.yaml. */
import { parseDocument } from 'yaml';
import { validate } from '#agent/platform/validate.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { isJavaScript, listPermissions, type Manifest, MANIFEST_FILE, manifestSchema } from '../model/manifest.ts';

export function parseManifest(bytes: Uint8Array): Manifest {
  try {
    if (bytes.length > LIMITS.manifestBytesMax) throw new Error(`it is larger than ${String(LIMITS.manifestBytesMax)} bytes`);
    const document = parseDocument(decode(bytes), { logLevel: 'error' });
    const [mistake] = document.errors;
    if (mistake !== undefined) throw new Error(mistake.message.split('\n')[0]?.replace(/:$/, ''));
    const value: unknown = document.toJS({ maxAliasCount: 10, reviver: withDefaults });
    if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error('expected fields such as `name: greet`');
    return consistent(validate(manifestSchema, value));
  } catch (error) {
    throw new Fault(errors['RN-PLUGIN-002'], `manifest check failed: ${MANIFEST_FILE}: ${messageOf(error).replace('invalid request: ', '')}`, { cause: error });
  }
}

/** Windows PowerShell writes UTF-16. */
function decode(bytes: Uint8Array): string {
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(bytes);
}

/** Accepts a section whose entries are all commented out, a skill without a summary, and `./main.ts`. */
function withDefaults(key: unknown, value: unknown): unknown {
  if (key === 'main' && typeof value === 'string') return value.replace(/^\.\//, '');
  if (value !== null) return value;
  return /^(?:skills|queries|permissions|read|devices|http|mesh|nouns|description|summary)$/.test(String(key)) ? undefined : '';
}

function consistent(manifest: Manifest): Manifest {
  const { tier, skills, queries, permissions } = manifest;
  if (Object.keys({ ...skills, ...queries }).length === 0) throw new Error('it declares no skill and no query');
  if (tier === 3 && listPermissions(manifest).length > 0) throw new Error('tier 3 has no permissions; set `tier: 2` and sign the plugin');
  if (!isJavaScript(manifest) && permissions.http.length + permissions.mesh.length + permissions.skills.length > 0)
    throw new Error('an executable can have only the permissions `read` and `devices`');
  // QuickJS has no way to write. For an executable, only some kernels could enforce that.
  if (!isJavaScript(manifest) && tier === 2 && permissions.devices.length > 0) throw new Error('an executable needs tier 1 to use devices');
  const empty = Object.entries(queries).find(([, { columns }]) => Object.keys(columns).length === 0);
  if (empty !== undefined) throw new Error(`the query ${empty[0]} has no columns`);
  return manifest;
}
