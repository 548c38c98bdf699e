/** Reads the text of plugin.yaml. */
import { validate } from '#agent/platform/codec/validate.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { decodeText } from '#core/node/text-encoding.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { parseYaml } from '#core/node/user-files/yaml-source.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { isJavaScript, listPermissions, type Manifest, MANIFEST_FILE, manifestSchema } from '../model/manifest.ts';

export function parseManifest(bytes: Uint8Array): Manifest {
  try {
    if (bytes.length > LIMITS.manifestBytesMax)
      throw new Error(`it is larger than ${String(LIMITS.manifestBytesMax)} bytes`);
    const text = decodeText(Buffer.from(bytes));
    const { document, errors: mistakes } = parseYaml(text);
    // A manifest that is valid as plain YAML keeps that meaning, because a signed package cannot be corrected.
    const value: unknown =
      mistakes.length > 0 ? undefined : document.toJS({ maxAliasCount: 10, reviver: withDefaults });
    const plain = manifestSchema.safeParse(value);
    if (plain.success) return consistent(plain.data);
    const reading = readSettings(text, manifestSchema, {
      prepare: (typed): unknown => JSON.parse(JSON.stringify(typed ?? {}), withDefaults),
    });
    if (reading.kind === 'settings') return consistent(reading.settings);
    const [first] = reading.problems;
    if (mistakes.length === 0 && (typeof value !== 'object' || value === null || Array.isArray(value)))
      throw new Error('expected fields such as `name: greet`');
    // The schema's own error messages are clearer than those of the settings reader.
    try {
      if (mistakes.length === 0) validate(manifestSchema, value);
    } catch (error) {
      throw new Error(`line ${String(first?.line ?? 1)}: ${messageOf(error).replace('invalid request: ', '')}`, {
        cause: error,
      });
    }
    throw new Error(reading.problems.map(({ line, text: problem }) => `line ${String(line)}: ${problem}`).join('; '));
  } catch (error) {
    throw new Fault(errors.invalidPlugin, `manifest check failed: ${MANIFEST_FILE}: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

/**
 * A reviver that normalizes a manifest's values, so that it accepts a section whose entries are all commented out, a
 * skill without a summary, and `./main.ts`.
 */
function withDefaults(key: unknown, value: unknown): unknown {
  if (key === 'main' && typeof value === 'string') return value.replace(/^\.\//, '');
  if (value !== null) return value;
  return /^(?:skills|queries|permissions|read|devices|http|mesh|nouns|description|summary)$/.test(String(key))
    ? undefined
    : '';
}

function consistent(manifest: Manifest): Manifest {
  const { tier, skills, queries, permissions } = manifest;
  if (Object.keys({ ...skills, ...queries }).length === 0) throw new Error('it declares no skill and no query');
  if (tier === 3 && listPermissions(manifest).length > 0)
    throw new Error('tier 3 has no permissions; set `tier: 2` and sign the plugin');
  if (!isJavaScript(manifest) && permissions.http.length + permissions.mesh.length + permissions.skills.length > 0)
    throw new Error('an executable can have only the permissions `read` and `devices`');
  // Tier 2 may only read devices. QuickJS has no way to write, but for an executable only some kernels could enforce
  // that.
  if (!isJavaScript(manifest) && tier === 2 && permissions.devices.length > 0)
    throw new Error('an executable needs tier 1 to use devices');
  const empty = Object.entries(queries).find(([, { columns }]) => Object.keys(columns).length === 0);
  if (empty !== undefined) throw new Error(`the query ${empty[0]} has no columns`);
  return manifest;
}
