/** The keys of services in the replicated store (docs/internals/services.md). Older agents ignore, and drop, the optional fields. */
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import type { Entry } from '#mesh/store/types.ts';
import { changeAction, dataFolder, type DataFolder, serviceName, serviceSpec, type ServiceSpec } from './contract.ts';
import { errors } from '#agent/lib/services/errors.ts';
import { type Change, rollbackVersion } from './history.ts';
import { versionOf } from '#agent/lib/services/versions.ts';

export const KEYS = {
  definitions: 'trusted/definitions/',
  placements: 'trusted/placements/',
  histories: 'trusted/histories/',
} as const;

const storedSpec = z.object(serviceSpec.shape);
const names = z.array(z.string()).readonly();

const definition = z.object({
  spec: storedSpec,
  previous: storedSpec.nullable(),
  author: authorSchema.optional(),
  /** Changes with each request to roll `spec` out, so that a failed version can be tried again. */
  attempt: z.int().optional(),
});
export type Definition = z.infer<typeof definition>;

const placement = z.object({
  replicas: z.array(z.object({ node: z.string(), version: z.string(), tried: names.optional() })).readonly(),
  /** The versions that run, and the last two healthy ones. */
  versions: z.record(z.string(), storedSpec),
  authors: z.record(z.string(), authorSchema).default({}),
  proven: names.default([]),
  isProvisional: z.boolean().default(false),
  failed: names.default([]),
  attempt: z.int().optional(),
  /** Nodes whose left-behind data the owner has acknowledged. */
  dismissed: names.default([]),
});
export type Placement = z.infer<typeof placement>;

const UNPLACED: Placement = {
  replicas: [],
  versions: {},
  authors: {},
  proven: [],
  isProvisional: false,
  failed: [],
  dismissed: [],
};

const change = z.object({
  at: z.number(),
  node: z.string(),
  action: changeAction,
  spec: storedSpec.nullable(),
  author: authorSchema.optional(),
});

export const assignment = z.object({
  name: serviceName,
  version: z.string(),
  spec: storedSpec,
  author: authorSchema.optional(),
});
export type Assignment = z.infer<typeof assignment>;

export class Records {
  readonly definitions: FeatureStore<Definition>;
  readonly placements: FeatureStore<Placement>;
  readonly histories: FeatureStore<readonly Change[]>;
  /** Under `NODE/folders`. */
  readonly folders: FeatureStore<readonly DataFolder[]>;

  constructor(store: FeatureStore) {
    this.definitions = store.at(KEYS.definitions, definition).cached();
    this.placements = store.at(KEYS.placements, placement).cached();
    this.histories = store.at(KEYS.histories, z.array(change).readonly());
    this.folders = store.at('nodes/', z.array(dataFolder).readonly());
  }

  all(): readonly Entry<Definition>[] {
    return this.definitions.local.list('').entries;
  }

  find(name: string): Entry<Definition> {
    const entry = this.definitions.local.get(name);
    if (entry !== undefined) return entry;
    if (this.historyOf(name).length > 0)
      throw new Fault(errors['RN-SERVICE-001'], `there is no service '${name}'; it was stopped`, {
        next: `Run \`robonet service restore ${name}\`.`,
      });
    const near = nearest(
      name,
      this.all().map(({ key }) => key),
    );
    throw new Fault(
      errors['RN-SERVICE-001'],
      `there is no service '${name}'${near === undefined ? '' : ` (did you mean ${near}?)`}`,
    );
  }

  /** A version that is being tried again does not count as failed. */
  placementOf(name: string): Placement {
    const stored = this.placements.local.get(name)?.value ?? UNPLACED;
    const wanted = this.definitions.local.get(name)?.value;
    if (wanted === undefined || wanted.attempt === stored.attempt) return stored;
    return {
      ...stored,
      attempt: wanted.attempt,
      failed: stored.failed.filter((version) => version !== versionOf(wanted.spec)),
    };
  }

  historyOf(name: string): readonly Change[] {
    return this.histories.local.get(name)?.value ?? [];
  }

  foldersOn(node: string): readonly DataFolder[] {
    return this.folders.local.list(`${node}/folders`).entries[0]?.value ?? [];
  }

  /** What a rollback returns to. */
  rollbackOf({ key: name, value: { spec, previous } }: Entry<Definition>): ServiceSpec | null {
    const placed = this.placementOf(name);
    const history = this.historyOf(name);
    const sinceCreation = history.slice(
      Math.max(
        0,
        history.findLastIndex(({ action }) => action === 'created'),
      ),
    );
    const earlier = [
      previous,
      ...sinceCreation.map((each) => each.spec).reverse(),
      ...Object.values(placed.versions),
    ].filter((each) => each !== null);
    const among = (specs: readonly ServiceSpec[]): ServiceSpec | undefined => {
      const known = specs.map(versionOf);
      return specs[known.indexOf(rollbackVersion(versionOf(spec), known, placed) ?? '')];
    };
    // A restart makes a new version. Unless it failed, the owner wants to undo the update before it.
    const differs = (other: ServiceSpec): boolean =>
      versionOf({ ...other, generation: spec.generation }) !== versionOf(spec);
    const found =
      (placed.proven.includes(versionOf(spec)) ? among(earlier.filter(differs)) : undefined) ?? among(earlier);
    if (found !== undefined || previous === null) return found ?? null;
    // An older agent recorded no outcome for the version that it replaced.
    return history.some((each) => each.spec !== null && versionOf(each.spec) === versionOf(previous)) ? null : previous;
  }

  assignedTo(node: string): { readonly revision: number; readonly assignments: readonly Assignment[] } {
    const { entries, revision } = this.placements.local.list('');
    const assignments = entries.flatMap(({ key: name, value: { replicas, versions, authors } }) => {
      const version = replicas.find((replica) => replica.node === node)?.version;
      return version === undefined
        ? []
        : (assignment.safeParse({ name, version, spec: versions[version], author: authors[version] }).data ?? []);
    });
    return { revision, assignments };
  }
}
