/** The keys of services in the replicated store (docs/internals/services.md). */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { FeatureStore } from '#agent/platform/store.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { serviceSpec, type ServiceSpec } from './contract.ts';

export const KEYS = { definitions: 'trusted/definitions/', placements: 'trusted/placements/', approvals: 'approved/' } as const;

const storedSpec = z.object(serviceSpec.shape);
const definition = z.object({ spec: storedSpec, previous: storedSpec.nullable() });
const placement = z.object({ replicas: z.array(z.object({ node: z.string(), version: z.string() })).readonly(), versions: z.record(z.string(), storedSpec) });

export type Definition = z.infer<typeof definition>;
export type Placement = z.infer<typeof placement>;

export const assignment = z.object({ name: z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/), version: z.string(), spec: storedSpec });
export type Assignment = z.infer<typeof assignment>;

export class Records {
  readonly definitions: FeatureStore<Definition>;
  readonly placements: FeatureStore<Placement>;
  readonly approvals: FeatureStore<boolean>;

  constructor(store: FeatureStore) {
    this.definitions = store.at(KEYS.definitions, definition);
    this.placements = store.at(KEYS.placements, placement);
    this.approvals = store.at(KEYS.approvals, z.boolean());
  }

  replicasOf(name: string): Placement['replicas'] {
    return this.placements.local.get(name)?.value.replicas ?? [];
  }

  /** An approval covers one version, and ends when the service is stopped. */
  isAllowed(name: string, spec: ServiceSpec): boolean {
    if (Object.keys({ ...spec.grant, ...spec.secrets }).length === 0) return true;
    const approvedAt = this.approvals.local.get(`${name}/${versionOf(spec)}`)?.revision ?? 0;
    return approvedAt >= (this.definitions.local.get(name)?.created ?? Infinity);
  }

  assignedTo(node: string): { readonly revision: number; readonly assignments: readonly Assignment[] } {
    const { entries, revision } = this.placements.local.list('');
    const assignments = entries.flatMap(({ key: name, value: { replicas, versions } }) => {
      const version = replicas.find((replica) => replica.node === node)?.version ?? '';
      return assignment.safeParse({ name, version, spec: versions[version] }).data ?? [];
    });
    return { revision, assignments };
  }
}

/** Scaling keeps the version, and so restarts nothing. */
export function versionOf(spec: ServiceSpec): string {
  return createHash('sha256')
    .update(canonical({ ...spec, replicas: undefined }))
    .digest('hex')
    .slice(0, 32);
}

export function diffOf(before: Readonly<Record<string, unknown>>, after: Readonly<Record<string, unknown>>): string[] {
  const show = (value: unknown): string => canonical(value ?? '').replace(/^(?:""|\[\]|\{\})$/, '(none)');
  const size = (value: unknown): string => (typeof value === 'number' ? formatBytes(value) : show(value));
  return Object.keys(serviceSpec.shape)
    .filter((field) => show(before[field]) !== show(after[field]))
    .map((field) => {
      if (field === 'generation') return 'restart: all replicas';
      return field === 'memoryBytes' ? `memory: ${size(before[field])} -> ${size(after[field])}` : `${field}: ${show(before[field])} -> ${show(after[field])}`;
    });
}

function canonical(value: unknown): string {
  return JSON.stringify(value, (_key, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part) ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))) : part,
  );
}
