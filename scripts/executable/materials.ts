/** What went into the executables: a bill of materials, and the licence texts that must accompany them. */
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { billOfMaterials } from '#scripts/executable/bill-of-materials.ts';
import { bundle } from '#scripts/executable/bundle.ts';
import type { ReleaseOptions } from '#scripts/executable/release.ts';

type MaterialsOptions = Pick<ReleaseOptions, 'root' | 'output' | 'agentEntry' | 'provisionEntry'>;

/** Write `sbom.cdx.json` and `THIRD-PARTY-NOTICES.txt` beside the executables. */
export async function writeMaterials(options: MaterialsOptions): Promise<void> {
  const bundled = await writeNotices(options);
  const bill = billOfMaterials(await readFile(join(options.root, 'package-lock.json'), 'utf8'), bundled);
  await writeFile(join(options.output, 'sbom.cdx.json'), `${JSON.stringify(bill, undefined, 2)}\n`);
}

/** Writes THIRD-PARTY-NOTICES.txt for both programs, and returns the package folders that it covers. */
export async function writeNotices(options: MaterialsOptions): Promise<readonly string[]> {
  const { root, output } = options;
  const bundles = await Promise.all([bundle(root, options.agentEntry), bundle(root, options.provisionEntry)]);
  const node = process.platform === 'linux' ? [`node_modules/node-linux-${process.arch}`] : [];
  const folders = [...new Set([...node, ...bundles.flatMap((item) => item.packages)])].sort();
  await writeNoticesOf(root, folders, output);
  return folders;
}

/** Writes THIRD-PARTY-NOTICES.txt to `output`, for the package folders given relative to `root`. */
export async function writeNoticesOf(root: string, folders: readonly string[], output: string): Promise<void> {
  const notices = await Promise.all(folders.map((folder) => notice(root, folder)));
  await writeFile(join(output, 'THIRD-PARTY-NOTICES.txt'), notices.join(`\n${'-'.repeat(80)}\n\n`));
}

async function notice(root: string, folder: string): Promise<string> {
  const manifest: unknown = JSON.parse(await readFile(join(root, folder, 'package.json'), 'utf8'));
  const fields = new Map<string, unknown>(
    typeof manifest === 'object' && manifest !== null ? Object.entries(manifest) : [],
  );
  const names = (await readdir(join(root, folder))).filter((name) => /^(licen[cs]e|copying|notice)/i.test(name)).sort();
  const texts = await Promise.all(names.map(async (name) => await readFile(join(root, folder, name), 'utf8')));
  const title = `${String(fields.get('name'))} ${String(fields.get('version'))} (${String(fields.get('license'))})`;
  return `${title}\n\n${texts.length > 0 ? texts.join('\n\n') : 'The package carries no licence file.'}\n`;
}
