/** Plans a build with the base images that are known so far, and describes the image that it has made. Pure. */
import * as z from 'zod';
import type { Layers } from './builder/step-cache.ts';
import type { StepResult } from './builder/step-runner.ts';
import type { NodeBuild } from './contract.ts';
import { type BuildInputs, type Plan, planBuild } from './dockerfile/plan.ts';
import { BuildRefusal } from './dockerfile/refusal.ts';
import { imageSettings } from './dockerfile/settings.ts';
import type { Files, Step } from './dockerfile/steps.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from './public/errors.ts';
import { parseDocument, type ReadDocument, variantsOf } from './public/manifests.ts';

const baseConfiguration = z.object({
  created: z.string().optional().catch(undefined),
  variant: z.string().optional().catch(undefined),
  config: imageSettings.nullish(),
  history: z.array(z.looseObject({ empty_layer: z.boolean().optional() })).catch([]),
});

export interface BaseImage extends z.infer<typeof baseConfiguration> {
  readonly layers: Layers;
  readonly sizes: readonly (readonly [digest: string, bytes: number])[];
}

export class UnknownBase extends Error {
  readonly image: string;

  constructor(image: string) {
    super(`the image ${image} was not fetched`);
    this.image = image;
  }
}

/** Returns Docker's name for the architecture of a node. */
export const dockerArchitecture = (architecture: string): string => architecture.replace('x64', 'amd64');

export async function readBase(
  name: string,
  digest: string,
  architecture: string,
  read: ReadDocument,
): Promise<BaseImage> {
  const [variant] = (await variantsOf(digest, [architecture], read)).variants;
  if (variant === undefined)
    throw new Fault(
      errors.imageForAnotherArchitecture,
      `the base image ${name} is not for the architecture ${architecture}`,
    );
  const { layers, diffIds, config } = variant;
  return {
    ...parseDocument(baseConfiguration, await read(config.digest, 'blobs'), `the configuration of ${name}`),
    layers: layers.map((layer, index) => ({
      digest: layer.digest,
      mediaType: layer.mediaType,
      diffId: diffIds[index] ?? '',
    })),
    sizes: layers.map((layer) => [layer.digest, layer.size]),
  };
}

/** Throws `UnknownBase` for the first image that the build needs and `bases` lacks. */
export function planWith(
  {
    dockerfile,
    args,
    target,
    secrets,
    imageContexts,
    listing,
  }: Omit<NodeBuild, 'cacheScope' | 'images' | 'onlyReceives'>,
  architecture: string,
  bases: ReadonlyMap<string, BaseImage>,
): Plan {
  const shortened = (name: string): string => name.replace(/^docker\.io\/(?:library\/)?|:latest$/g, '');
  const contextNamed: BuildInputs['contextNamed'] = (wanted) => {
    const isWanted = (name: string): boolean => shortened(name) === shortened(wanted);
    const folder = listing?.contexts.find(isWanted);
    const [, image] = Object.entries(imageContexts).find(([name]) => isWanted(name)) ?? [];
    if (folder !== undefined) return { kind: 'context', name: folder };
    return image === undefined ? undefined : { kind: 'image', name: image };
  };
  const settingsOf: BuildInputs['settingsOf'] = (image) => {
    const base = bases.get(image);
    if (base === undefined) throw new UnknownBase(image);
    return base.config ?? {};
  };
  const secretIds = Object.keys(secrets);
  return planBuild({
    dockerfile,
    args,
    target,
    architecture: dockerArchitecture(architecture),
    secretIds,
    contextNamed,
    settingsOf,
  });
}

/** Returns the configuration of a built image. It is the same as long as the layers and the Dockerfile are. */
export function configurationOf(
  { files, settings }: Plan,
  results: ReadonlyMap<Step, StepResult>,
  bases: ReadonlyMap<string, BaseImage>,
  architecture: string,
): { readonly layers: Layers; readonly bytes: Buffer } {
  const steps: Step[] = [];
  let bottom: Files = files;
  for (; bottom.kind === 'step'; bottom = bottom.parent) steps.unshift(bottom);
  const base = bases.get(bottom.name);
  let layers = base?.layers ?? [];
  let created = base?.created;
  const isConsistent = base?.history.filter((entry) => entry.empty_layer !== true).length === layers.length;
  const history: object[] = isConsistent ? [...base.history] : layers.map(() => ({}));
  for (const step of steps) {
    const { layers: after = layers, createdAt = 0 } = results.get(step) ?? {};
    if (after.length > layers.length) created = new Date(createdAt).toISOString();
    history.push(...after.slice(layers.length).map(() => ({ created, created_by: step.text })));
    layers = after;
  }
  const rootfs = { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) };
  const platform = { os: 'linux', architecture: dockerArchitecture(architecture), variant: base?.variant };
  return { layers, bytes: Buffer.from(JSON.stringify({ ...platform, created, config: settings, rootfs, history })) };
}

export function buildFault(error: unknown): Fault {
  const place = error instanceof BuildRefusal && error.place !== undefined ? ` at ${error.place}` : '';
  return new Fault(errors.buildFailed, `the build failed${place}: ${messageOf(error)}`, { cause: error });
}
