/** Builds the files of a release folder. Each part runs the command that builds it alone. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import type { Publisher } from '#agent/features/maintenance/update/public/manifest.ts';
import { buildManual } from '#scripts/manual/site.ts';
import { writeNetbootFiles } from './netboot.ts';
import { writePiOsZip } from './pi-os-zip.ts';

export interface Building {
  readonly root: string;
  /** The build's output folder. It is kept between runs, so that unchanged executables are not built again. */
  readonly built: string;
  readonly folder: string;
  readonly version: string;
  readonly publisher: Publisher;
}

const imagerCatalogue = z.looseObject({ os_list: z.array(z.looseObject({ url: z.string() })) });

function run({ root, publisher }: Building, program: string, words: readonly string[]): void {
  const env = { ...process.env, ROBONET_PUBLISHER: JSON.stringify(publisher) };
  execFileSync(program, words, { cwd: root, env, stdio: ['ignore', 2, 2] });
}

function build(building: Building, ...options: readonly string[]): void {
  run(building, process.execPath, ['scripts/build.ts', '--release', '--out', building.built, ...options]);
}

function publish({ folder }: Building, from: string, pattern: string): void {
  const files = globSync(pattern, { cwd: from });
  if (files.length === 0) throw new Error(`the build left no ${pattern} in ${from}`);
  for (const file of files) copyFileSync(join(from, file), join(folder, file));
}

export function executables(building: Building): void {
  const { built, folder } = building;
  build(building);
  for (const pattern of [
    'robonet-linux-*.gz',
    'provision-linux-{x64,arm64}',
    'sbom.cdx.json',
    'THIRD-PARTY-NOTICES.txt',
  ])
    publish(building, built, pattern);
  writePiOsZip(join(built, 'robonet-linux-arm64.gz'), join(folder, 'robonet-raspberry-pi-os.zip'));
}

function image(building: Building, recipe: 'raspberry-pi' | 'mini-pc'): void {
  const { built, folder, publisher } = building;
  const work = mkdtempSync(join(built, 'image-'));
  try {
    run(building, join(built, `provision-linux-${process.arch}`), ['image', recipe, '--yes', '--out', work]);
    publish(building, work, '*.img.{xz,xz.sha256,bmap,packages}');
    if (recipe !== 'raspberry-pi') return;
    const local = readFileSync(join(work, 'robonet-raspberry-pi.rpi-imager-manifest'), 'utf8');
    writeFileSync(join(folder, 'robonet.rpi-imager-manifest'), hostedCatalogue(local, publisher.url));
  } finally {
    rmSync(work, { recursive: true });
  }
}

/**
 * Rewrites a Raspberry Pi Imager manifest so that its images have absolute addresses under `url`, as Imager requires.
 */
export function hostedCatalogue(local: string, url: string): string {
  const catalogue = imagerCatalogue.parse(JSON.parse(local));
  const systems = catalogue.os_list.map((system) => ({ ...system, url: new URL(basename(system.url), url).href }));
  return `${JSON.stringify({ ...catalogue, os_list: systems }, null, 2)}\n`;
}

export const OPTIONAL_PARTS: Readonly<Record<string, (building: Building) => Promise<void> | void>> = {
  manual({ root, folder }) {
    buildManual(root, join(folder, 'manual'));
    execFileSync('zip', ['-q', '-r', '-X', 'robonet-manual.zip', 'manual'], { cwd: folder });
  },
  debian(building) {
    build(building, '--packages');
    publish(building, building.built, `*_${building.version}_*.deb`);
  },
  npm(building) {
    run(building, 'npm', ['pack', '--silent', '--pack-destination', building.folder]);
    run(building, process.execPath, ['scripts/build.ts', '--client', '--out', building.folder]);
  },
  'raspberry-pi': (building) => image(building, 'raspberry-pi'),
  async 'mini-pc'(building) {
    image(building, 'mini-pc');
    await writeNetbootFiles(building.root, building.folder);
  },
};
