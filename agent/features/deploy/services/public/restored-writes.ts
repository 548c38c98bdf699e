/** What the voters accept in a transaction that restores a service. Pure. */
import * as z from 'zod';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import type { RequestedWrites } from '#agent/platform/contract/operation.ts';
import type { Write } from '#mesh/store/types.ts';
import { type ServiceSpec, serviceSpec } from './spec.ts';
import { versionOf, withdraws } from './versions.ts';

const DEFINITIONS = 'services/trusted/definitions/';
/** Matches the keys of a service that a member with the right to start work can write without the voters' approval. */
const RECORD = /^services\/trusted\/(?:histories|deployments|placements|protected)\/([^/]+)$/;
const APPROVAL = /^services\/(?:approved|approved\/_scopes|trusted\/active-approvals)\/([a-z\d][^/]*)\/([\da-f]{32})$/;

const definition = z.object({ spec: serviceSpec });
const placement = z.object({ versions: z.record(z.string(), serviceSpec) });
const scope = z.object({ replicas: z.int() });

export const definitionKey = (name: string): string => DEFINITIONS + name;

/**
 * Returns the write that is expected to store a restored definition. `spec.on` holds node identities; if it is empty,
 * the deployment may choose a node.
 */
export function definitionWrite(name: string, spec: ServiceSpec): ExpectedWrite {
  const derived = ['pin.architectures', 'hasGrantedUlimits'].map((field) => `spec.containers.*.${field}`);
  return {
    key: definitionKey(name),
    value: { spec: { ...spec, on: spec.on.toSorted() } },
    except: ['previous', 'author', 'attempt', ...derived, ...(spec.on.length === 0 ? ['spec.on'] : [])],
  };
}

/** Returns the write that `services.confirm-node` is expected to make. */
export const confirmationWrite = (node: string): ExpectedWrite => ({
  key: `services/approved/confirmed/${node}`,
  value: {},
  except: ['secrets'],
});

/**
 * Returns the write that `services.delegate-updates` is expected to make when called on `node`. That node derives the
 * fields in `except` from the restored app.
 */
export const delegationWrite = (name: string, node: string, voters: readonly string[]): ExpectedWrite => ({
  key: `services/approved/_updaters/${name}/*`,
  value: { node, witnesses: voters.filter((each) => each !== node).sort(), isActive: true },
  except: ['pushed', 'followsCatalog'],
});

/** Whether the write belongs to a definition in the same transaction. The caller checks that definition. */
export function accompaniesDefinition(write: Write<unknown>, request: RequestedWrites): boolean {
  if (write.kind !== 'put' && write.kind !== 'delete') return false;
  const written = (key: string): unknown =>
    request.writes.flatMap((each) => (each.kind === 'put' && each.key === key ? [each.value] : []))[0];
  const [, name = '', version] = APPROVAL.exec(write.key) ?? RECORD.exec(write.key) ?? [];
  const spec = definition.safeParse(written(definitionKey(name))).data?.spec;
  if (spec === undefined) return false;
  if (version === undefined || write.kind === 'delete') return true;

  // The version from before `app down` returns if the restored version fails.
  const fallback = placement.safeParse(written(`services/trusted/placements/${name}`)).data?.versions[version];
  const wasApproved = request.stored(`services/approved/${name}/${version}`) !== undefined;
  const approved =
    fallback !== undefined && fallback.sealed === undefined && wasApproved && !withdraws(spec, fallback)
      ? fallback
      : spec;
  const replicas = scope.safeParse(written(`services/approved/_scopes/${name}/${version}`)).data?.replicas;
  return versionOf(approved) === version && replicas !== undefined && replicas <= Math.max(spec.replicas, 1);
}
