/** What a PC fetches after its boot loader. Nobody is authenticated, so nothing here is secret. */
import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { RawHandler } from '#agent/platform/http/server.ts';
import { limitSize } from '#core/node/download.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { NETWORK_SCRIPT } from '../installer/shell/scripts.ts';
import { PC_REPORT_BYTES_MAX } from '../public/limits.ts';
import { macAddress } from '../public/pcs.ts';
import type { PcRegistry } from './pc-registry.ts';
import type { ReleaseCopy } from './release-copy.ts';
import { parseReport } from './rules.ts';

interface Serving {
  readonly pcs: PcRegistry;
  readonly copy: ReleaseCopy;
  readonly mesh: () => Pick<Seed, 'mesh' | 'peers'>;
  readonly onChange: () => void;
  /** Called when an installation has failed, perhaps because this node's copy of the release is corrupt. */
  readonly onFailure: () => void;
}

/** Returns the HTTP handler for PCs that boot from the network. Its paths are `/MAC/NAME`. */
export function netbootHandler({ pcs, copy, mesh, onChange, onFailure }: Serving): RawHandler {
  return async (request, response) => {
    const reply = (status: number, body: string): void => {
      response.writeHead(status, { 'content-type': 'text/plain', 'content-length': Buffer.byteLength(body) }).end(body);
    };
    // iPXE escapes the colons.
    const [, mac = '', name] = (request.url ?? '').replaceAll(/%3a/gi, ':').split('/');
    if (!macAddress.safeParse(mac).success) return reply(404, 'not found');
    if (name === 'script') return reply(200, `${NETWORK_SCRIPT}follow_orders\n`);
    if (name === 'seed') return reply(200, seedText({ ...mesh(), name: `pc-${mac.replaceAll(':', '').slice(-6)}` }));
    if (name === 'report') {
      const report = await text(limitSize(request, PC_REPORT_BYTES_MAX))
        .then(parseReport)
        .catch(() => undefined);
      if (report === undefined) return reply(400, 'the report is malformed or too long');
      if (report.phase === 'failed' && pcs.isInstalling(mac)) onFailure();
      const order = pcs.onReport(mac, report);
      onChange();
      return reply(
        200,
        typeof order === 'string' ? order : `install ${order.name} ${order.digest} ${copy('image').sha256}`,
      );
    }
    if (name !== 'vmlinuz' && name !== 'initrd.img' && name !== 'image') return reply(404, 'not found');
    // GRUB seeks with a further request.
    const offset = /^bytes=(\d{1,15})-$/.exec(request.headers.range ?? '')?.[1];
    if (name === 'vmlinuz' && offset === undefined) {
      // Its boot loader then exits, so a PC that was answered by mistake cannot restart for ever.
      if (pcs.ignored().includes(mac)) return reply(404, 'this PC starts its own system');
      pcs.onBoot(mac);
      onChange();
    }
    const { path, bytes } = copy(name);
    const start = Number(offset ?? 0);
    if (start >= bytes) return reply(416, 'the file is shorter');
    if (offset !== undefined) response.setHeader('Content-Range', `bytes ${start}-${bytes - 1}/${bytes}`);
    // GRUB knows this header only in this letter case.
    response.writeHead(offset === undefined ? 200 : 206, { 'Content-Length': bytes - start });
    await pipeline(createReadStream(path, { start }), response);
  };
}
