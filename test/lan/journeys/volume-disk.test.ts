/** The real volume disk and the real fence pass the cases that their fakes do. */
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { embedShellScripts } from '#scripts/executable/embed-shell-scripts.ts';
import { useLan } from '../stage/lan.ts';
import { UsbDisk } from '../stage/usb-disk.ts';

const lan = useLan(() => [{ name: 'a', kind: 'full', programs: { node: process.execPath } }]);

test.each(['disks', 'volume-disk', 'fences'])('%s under systemd conforms', async (port) => {
  const host = lan.host('a');
  const disk = port === 'disks' ? await UsbDisk.make(host, 'blank', 1_000) : undefined;
  onTestFinished(() => disk?.close());
  await build({
    entryPoints: [resolve(import.meta.dirname, `../../conformance/${port}-linux.ts`)],
    outfile: host.path('/root/conformance.cjs'),
    bundle: true,
    platform: 'node',
    plugins: [embedShellScripts],
  });
  expect(
    await host.check(['node', '/root/conformance.cjs', disk?.device ?? '/var/volumes'], { timeoutMs: 90_000 }),
  ).toMatch(/passed\n$/);
});
