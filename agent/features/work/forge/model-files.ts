/**
 * Hands a stored model to the sandboxed service that runs it. The service cannot use the agent's API, so it reads from a socket of its own,
 * which offers nothing but the model files of this node's strikers.
 */
import { once } from 'node:events';
import { createWriteStream, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { StrikerConfig } from './contract.ts';
import { errors } from './public/errors.ts';

const SOCKET = '\0robonet-model-files';

export function serveModelFiles({ api, log }: Platform, configs: () => readonly StrikerConfig[]): Server {
  return createServer(({ url = '' }, response) => {
    const [, version, offset] = /^\/([\w.-]+)\/(\d+)$/.exec(url) ?? [];
    const file = configs().find((config) => config.file !== undefined && config.file.version === version)?.file;
    if (file === undefined) return void response.writeHead(404).end();
    const chunks = api.stream('objects.get', { name: file.name, version: file.version, offset: Number(offset) });
    pipeline(chunks, response).catch((error: unknown) =>
      log('warning', `the model ${file.name} was not delivered: ${messageOf(error)}`),
    );
  })
    .on('error', (error) => log('warning', `model files cannot be served: ${error.message}`))
    .listen(SOCKET);
}

/**
 * Copies a stored model to `VERSION.gguf` in the current folder, which is the service's folder. Resumes a partial copy
 * and deletes other versions.
 */
export async function fetchModelFile(version: string, size: number): Promise<undefined> {
  const whole = `${version}.gguf`;
  const part = `${version}.gguf.part`;
  for (const name of readdirSync('.'))
    if (/\.gguf(?:\.part)?$/.test(name) && name !== whole && name !== part) rmSync(name);
  const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (sizeOf(whole) === size) return;
  try {
    if (sizeOf(part) < size) {
      const [response] = (await once(
        get({ socketPath: SOCKET, path: `/${version}/${String(sizeOf(part))}` }),
        'response',
      )) as [IncomingMessage];
      if (response.statusCode !== 200) throw new Error('no striker on this node uses it');
      await pipeline(response, createWriteStream(part, { flags: 'a', flush: true }));
    }
    if (sizeOf(part) !== size) throw new Error(`it has ${String(sizeOf(part))} bytes instead of ${String(size)}`);
  } catch (error) {
    throw new Fault(errors.modelServerFailed, `the model was not copied from the store: ${messageOf(error)}`, {
      effect: 'The service tries again.',
    });
  }
  renameSync(part, whole);
}
