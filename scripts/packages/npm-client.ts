/** The library of the npm package: the client as one module, its types, and the OpenAPI description. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { compile } from 'json-schema-to-typescript';
import { apiMethods } from '#scripts/documents/api-schemas.ts';
import { namedSchemas, openApiText, schemaName } from '#scripts/documents/openapi.ts';
import { trim } from '#scripts/executable/trim.ts';

/** Writes `client.js`, `client.d.ts` and `openapi.json`. The client's libraries are among those of the executables, whose notices cover them. */
export async function writeClient(root: string, folder: string): Promise<void> {
  await build({
    absWorkingDir: root,
    entryPoints: ['agent/client/index.ts'],
    outfile: join(folder, 'client.js'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    legalComments: 'none',
    logLevel: 'warning',
    external: ['cpu-features', '*.node'],
    plugins: [trim],
    // Bundled CommonJS libraries expect both.
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module';\nconst require = requireFrom(import.meta.url), __dirname = import.meta.dirname;",
    },
  });
  await writeFile(join(folder, 'client.d.ts'), await declarations(root));
  await writeFile(join(folder, 'openapi.json'), openApiText());
}

async function declarations(root: string): Promise<string> {
  const prefix = '#/$defs/';
  const methods = apiMethods.map(({ name, summary, streams }) => {
    const input = { $ref: `${prefix}${schemaName(name, 'Input')}` };
    const output = streams === 'bytes' ? { tsType: 'Uint8Array' } : { $ref: `${prefix}${schemaName(name, 'Output')}` };
    const properties = { input, output, ...(streams !== undefined && { streams: { const: streams } }) };
    return [name, { description: summary, type: 'object', properties, required: Object.keys(properties) }] as const;
  });
  const schema = {
    type: 'object',
    properties: Object.fromEntries(methods),
    required: methods.map(([name]) => name),
    $defs: namedSchemas(prefix),
  };
  const settings = {
    additionalProperties: false,
    bannerComment: '',
    ignoreMinAndMaxItems: true,
    undefinedOptionalProperties: true,
  };
  return [
    await readFile(join(root, 'agent/client/types.ts'), 'utf8'),
    'export declare const connect: Connect;\nexport declare const isRobonetError: IsRobonetError;\n',
    await compile(schema as Parameters<typeof compile>[0], 'Methods', settings),
  ].join('\n');
}
