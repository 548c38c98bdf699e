/** The library of the npm package: the client as one module, its types, and the OpenAPI description. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { compile } from 'json-schema-to-typescript';
import { apiMethods } from '#scripts/documents/api-schemas.ts';
import { namedSchemas, openApiText, schemaName } from '#scripts/documents/openapi.ts';
import { packageVersion } from '#scripts/executable/bundle.ts';
import { writeNoticesOf } from '#scripts/executable/materials.ts';

const PACKAGE_FOLDER = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/;

/** Writes `client.js`, `client.d.ts` and `openapi.json`. Returns the folders of the bundled packages. */
export async function writeClient(root: string, folder: string): Promise<readonly string[]> {
  const { metafile } = await build({
    metafile: true,
    absWorkingDir: root,
    entryPoints: ['agent/client/index.ts'],
    outfile: join(folder, 'client.js'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    legalComments: 'none',
    logLevel: 'warning',
    external: ['cpu-features', '*.node'],
    // The bundled CommonJS libraries expect `require` and `__dirname`.
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module';\nconst require = requireFrom(import.meta.url), __dirname = import.meta.dirname;",
    },
  });
  await writeFile(join(folder, 'client.d.ts'), await declarations(root));
  await writeFile(join(folder, 'openapi.json'), openApiText());
  const packages = Object.keys(metafile.inputs).flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []);
  return [...new Set(packages)].sort();
}

/** Builds the package `robonet-client`, which has no executables and no dependencies. Returns the archive's path. */
export async function packClient(root: string, output: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-client-'));
  const manifest = {
    name: 'robonet-client',
    version: await packageVersion(root),
    description: 'The typed client of the roboNet API.',
    license: 'UNLICENSED',
    type: 'module',
    engines: { node: '>=26' },
    main: 'client.js',
    types: 'client.d.ts',
  };
  try {
    await writeNoticesOf(root, await writeClient(root, folder), folder);
    await writeFile(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    await mkdir(output, { recursive: true });
    await promisify(execFile)('npm', ['pack', '--offline', '--pack-destination', output], { cwd: folder });
    return join(output, `${manifest.name}-${manifest.version}.tgz`);
  } finally {
    await rm(folder, { recursive: true });
  }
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
