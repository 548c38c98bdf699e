/** Pins images to digests for a plan, and fetches them when it is applied. */
import { errors, refused } from '../public/errors.ts';
import type { Containers, ContainerSpec, ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import { lastSpecOf } from './data-effects.ts';
import type { Draft, Step } from './draft.ts';
import type { ServiceSpec } from '../public/spec.ts';

const UNBUILT: ImagePin = { digest: `sha256:${'0'.repeat(64)}`, architectures: ['arm64', 'x64'] };

/**
 * Pins each container that has no pin. For the containers in `refreshed`, queries the registry even if the mesh has the
 * tag.
 */
export async function planImages(
  draft: Draft,
  containers: Containers,
  refreshed: readonly string[] = [],
): Promise<Containers> {
  const { acting, signal } = draft;
  const pins = new Map<string, ImagePin>();
  const pinned: Record<string, ContainerSpec> = { ...containers };
  for (const [name, container] of Object.entries(containers)) {
    const image = draft.images?.[name] ?? container.image;
    if (container.pin !== undefined && !refreshed.includes(name)) continue;
    if (draft.unbuilt?.includes(image) === true) {
      pins.set(image, draft.current?.containers?.[name]?.pin ?? UNBUILT);
      const text = `build: ${image}, which ${name} then runs`;
      draft.effects.push({ kind: 'pushed-image', level: 'change', subject: image, text });
      draft.steps.push(() => Promise.reject(new Fault(errors.serviceDefinitionRefused, `${image} has not been built`)));
    } else if (!pins.has(image)) {
      const refresh = refreshed.some((other) => containers[other]?.image === image);
      const query = queryFor(draft, image, refresh);
      const { volumes, ...pin } = await acting.api.call('images.resolve', { ...query, withVolumes: true }, { signal });
      if (volumes !== undefined) draft.imageVolumes.set(pin.digest, volumes);
      pins.set(image, pin);
      draft.steps.push(pull(draft, query, pin));
    }
    pinned[name] = { ...container, image, pin: pins.get(image) };
  }
  return pinned;
}

interface Query {
  readonly image: string;
  readonly refresh: boolean;
  readonly running?: string | undefined;
}

/** An app that moves in gets the very images that Docker runs, whatever their names mean in the mesh. */
function queryFor(draft: Draft, image: string, refresh: boolean): Query {
  const copied = draft.moveIn?.images?.[image];
  if (copied !== undefined) return { image: `${image.replace(/@.*/, '')}@${copied}`, refresh: false };
  const { containers = {} } = draft.current ?? lastSpecOf(draft) ?? {};
  return { image, refresh, running: Object.values(containers).find((each) => each.image === image)?.pin?.digest };
}

/** Returns the images of this definition that the mesh does not have yet. */
export async function downloadsOf({ acting, current }: Draft, spec: ServiceSpec): Promise<string[]> {
  const running = Object.values(current?.containers ?? {}).map(({ pin }) => pin?.digest);
  const added = Object.values(spec.containers ?? {}).flatMap(({ image, pin }) =>
    pin === undefined || running.includes(pin.digest) ? [] : [{ image, digest: pin.digest }],
  );
  if (added.length === 0) return [];
  const missing = await acting.api.call('images.missing', { digests: added.map(({ digest }) => digest) });
  return [...new Set(added.filter(({ digest }) => missing.includes(digest)).map(({ image }) => image))];
}

/** Gives each container without a pin the digest that it runs now, unless the container names another image. */
export function withPresentPins(spec: ServiceSpec, present: ServiceSpec | undefined): ServiceSpec {
  if (spec.containers === undefined) return spec;
  const containers = Object.entries(spec.containers).map(([name, each]) => {
    const earlier = present?.containers?.[name];
    return [name, { ...each, pin: each.pin ?? (earlier?.image === each.image ? earlier.pin : undefined) }] as const;
  });
  return { ...spec, containers: Object.fromEntries(containers) };
}

function pull({ acting }: Draft, query: Query, planned: ImagePin): Step {
  return async ({ signal, report }) => {
    for await (const { text, pin } of acting.api.stream('images.pull', query, { signal })) {
      if (pin === undefined) report(text);
      else if (pin.digest !== planned.digest) throw movedTag(query.image);
    }
  };
}

export const movedTag = (image: string): Fault =>
  refused(`${image} now stands for another image than the planned one`, 'Try again.');
