/**
 * `node scripts/lab-shell.ts -- COMMAND…` runs a command in temporary network, mount, process and IPC namespaces, in
 * which it can build a virtual LAN. When the command ends, or this process dies, the kernel removes every host, mount,
 * link and namespace made inside. The exit code and the terminal pass through.
 */
import { spawn } from 'node:child_process';
import { cloudInitTree, engineTrees, piOsTree, speechTree, wineTree } from '#test/lan/lab/base-tree.ts';
import { debianImages, networkImages } from '#test/lan/lab/debian-images.ts';
import { runOuterNamespace } from '#test/lan/lab/outer-namespace.ts';
import { realProgramImages } from '#test/lan/real-programs/images.ts';
import { networkManagerPackages, podmanPackages } from '#test/lan/stage/podman-packages.ts';
import { buildReleases } from '#test/lan/stage/released.ts';
import { windowsNode } from '#test/lan/stage/windows-node.ts';

/** The downloads that the use-case tests need. They run first, because the virtual LAN has no package mirror. */
const DOWNLOADS: readonly (() => Promise<unknown> | void)[] = [
  cloudInitTree,
  piOsTree,
  speechTree,
  podmanPackages,
  networkManagerPackages,
  engineTrees,
  debianImages,
  networkImages,
  wineTree,
  windowsNode,
  realProgramImages,
  buildReleases,
];

const argv = process.argv.slice(process.argv[2] === '--' ? 3 : 2);
if (argv.length === 0) {
  process.stderr.write('usage: node scripts/lab-shell.ts -- COMMAND [ARGUMENT…]\n');
  process.exitCode = 64;
} else {
  const runsUseCases = argv.includes('lan*');
  const journeyDownloads = argv.includes('lan-journeys') ? [debianImages] : [];
  if (process.getuid?.() === 0) for (const download of runsUseCases ? DOWNLOADS : journeyDownloads) await download();
  process.exitCode = await runOuterNamespace(argv, spawn);
}
