/**
 * `node scripts/lab-shell.ts -- COMMAND…` runs a command inside a throw-away namespace in which a virtual LAN may be
 * built (own network, mounts, processes, IPC). When the command ends, or this process dies in whatever way, every host,
 * mount, link and namespace made inside is gone: the kernel does the cleaning. Exit code and terminal pass through.
 */
import { spawn } from 'node:child_process';
import { appsTree, cloudInitTree, speechTree } from '#test/lan/lab/base-tree.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import { runOuterNamespace } from '#test/lan/lab/outer-namespace.ts';
import { podmanPackages } from '#test/lan/stage/podman-packages.ts';

const argv = process.argv.slice(process.argv[2] === '--' ? 3 : 2);
if (argv.length === 0) {
  process.stderr.write('usage: node scripts/lab-shell.ts -- COMMAND [ARGUMENT…]\n');
  process.exitCode = 64;
} else {
  // The full LAN suite needs these, and there is no package mirror inside.
  if (argv.includes('lan*') && process.getuid?.() === 0) for (const tree of [appsTree, cloudInitTree, speechTree, podmanPackages, debianImages]) await tree();
  process.exitCode = await runOuterNamespace(argv, spawn);
}
