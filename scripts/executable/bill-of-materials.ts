/**
 * Builds the bill of materials as a CycloneDX 1.5 document. `npm sbom` cannot, because bundled libraries and build
 * tools are all development dependencies.
 */
import * as z from 'zod';

const lockfileSchema = z.object({
  name: z.string(),
  version: z.string(),
  packages: z.record(
    z.string(),
    z.object({
      name: z.string().optional(),
      version: z.string(),
      integrity: z.string().optional(),
      license: z.unknown().optional(),
    }),
  ),
});

/** Lists the bundled package folders and the Node.js runtime of each processor type. It holds no time, so equal sources give equal documents. */
export function billOfMaterials(lockfile: string, bundled: readonly string[]): object {
  const { name, version, packages } = lockfileSchema.parse(JSON.parse(lockfile));
  const runtimes = Object.keys(packages).filter((folder) => folder.startsWith('node_modules/node-linux-'));
  const components = [...new Set([...runtimes, ...bundled])].sort().map((path) => {
    // If node_modules is a symbolic link, the bundler reports the path of its target.
    const folder = path.slice(path.indexOf('node_modules/'));
    const entry = packages[folder];
    if (entry === undefined) throw new Error(`${folder} is bundled but is not in package-lock.json; run npm install`);
    const library = entry.name ?? folder.replace(/^.*node_modules\//, '');
    const sha512 = /sha512-(\S+)/.exec(entry.integrity ?? '')?.[1];
    return {
      'bom-ref': folder,
      type: runtimes.includes(folder) ? 'platform' : 'library',
      name: library,
      version: entry.version,
      purl: `pkg:npm/${library.replace('@', '%40')}@${entry.version}`,
      hashes: sha512 === undefined ? [] : [{ alg: 'SHA-512', content: Buffer.from(sha512, 'base64').toString('hex') }],
      licenses: typeof entry.license === 'string' ? [{ expression: entry.license }] : [],
    };
  });
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name, version } },
    components,
  };
}
