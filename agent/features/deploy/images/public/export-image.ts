/** Reads an image of the mesh in a form from which Docker builds it again, without a registry. */
import { buffer } from 'node:stream/consumers';
import * as z from 'zod';
import type { AgentClient } from '#agent/api/client.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { assert } from '#core/errors/assert.ts';
import { uncompressed } from './compression.ts';
import { flattened } from './flatten.ts';
import { parseDocument, variantsOf } from './manifests.ts';
import { tarOf } from './tar-archive.ts';

const words = z.array(z.string()).nullish();
const names = z.record(z.string(), z.unknown()).nullish();
const configuration = z.object({
  config: z
    .object({
      Env: words,
      Entrypoint: words,
      Cmd: words,
      WorkingDir: z.string().nullish(),
      User: z.string().nullish(),
      StopSignal: z.string().nullish(),
      ExposedPorts: names,
      Volumes: names,
    })
    .nullish(),
});

export interface ExportedImage {
  /** Docker's name of its platform, such as linux/arm64. */
  readonly platform: string;
  /** The folders that it declares as volumes. */
  readonly volumes: readonly string[];
  /** The lines of a Dockerfile that restore its settings. */
  readonly instructions: readonly string[];
  /** Its file system as one tar archive. */
  readonly files: () => AsyncIterable<Uint8Array>;
}

const quoted = (text: string): string => `"${text.replace(/["\\$]/g, '\\$&').replaceAll('\n', ' ')}"`;

/** Takes the variant for this computer's architecture, if the mesh has that. */
export async function exportImage(client: AgentClient, pin: ImagePin, signal: AbortSignal): Promise<ExportedImage> {
  const blob = (digest: string): AsyncIterable<Uint8Array> => client.stream('images.get-blob', { digest }, { signal });
  const wanted = pin.architectures.includes(process.arch) ? [process.arch] : pin.architectures;
  const [variant] = (await variantsOf(pin.digest, wanted, (digest) => buffer(blob(digest)))).variants;
  assert(variant !== undefined, 'a pin names the architectures of its image');
  const { config } = parseDocument(
    configuration,
    await buffer(blob(variant.config.digest)),
    "the image's configuration",
  );
  const { Env, Entrypoint, Cmd, WorkingDir, User, StopSignal, ExposedPorts } = config ?? {};
  const { volumes, healthCheck: { command = [], retries, ...times } = {} } = variant.settings;
  const checkOptions = Object.entries({
    interval: times.intervalMs,
    timeout: times.timeoutMs,
    'start-period': times.startPeriodMs,
  }).flatMap(([option, ms]) => (ms ? `--${option}=${String(ms)}ms ` : []));
  if (retries) checkOptions.push(`--retries=${String(retries)} `);
  const instructions = [
    ...(Env ?? []).map((variable) => `ENV ${variable.replace(/(?<==).*/s, quoted)}`),
    ...Object.keys(ExposedPorts ?? {}).map((port) => `EXPOSE ${port}`),
    WorkingDir && `WORKDIR ${quoted(WorkingDir)}`,
    volumes.length > 0 && `VOLUME ${JSON.stringify(volumes)}`,
    User && `USER ${User}`,
    StopSignal && `STOPSIGNAL ${StopSignal}`,
    command.length > 0 && `HEALTHCHECK ${checkOptions.join('')}CMD ${JSON.stringify(command)}`,
    Entrypoint && `ENTRYPOINT ${JSON.stringify(Entrypoint)}`,
    Cmd && `CMD ${JSON.stringify(Cmd)}`,
  ];
  return {
    platform: `linux/${variant.architecture === 'x64' ? 'amd64' : variant.architecture}`,
    volumes,
    instructions: instructions.flatMap((line) => line || []),
    files: () =>
      tarOf(
        flattened(
          variant.layers.map(
            ({ digest }) =>
              () =>
                uncompressed(blob(digest)),
          ),
        ),
      ),
  };
}
