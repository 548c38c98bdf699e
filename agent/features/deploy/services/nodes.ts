/** Which members can run a service, and what they report. */
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { Demand } from '#agent/features/deploy/volumes/contract.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { NodeReport } from './contract.ts';
import type { ServiceSpec } from './public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { Records } from './records.ts';
import { portsOf } from './public/versions.ts';
import { hasVolumes, type VolumeLink } from './volume-link.ts';

/** Undefined for a node that does not respond. */
export type Reports = (node: string) => Promise<NodeReport | undefined>;

export class Nodes {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #secrets: Secrets;
  readonly #volumes: VolumeLink;

  constructor(platform: Platform, records: Records, secrets: Secrets, volumes: VolumeLink) {
    this.#platform = platform;
    this.#records = records;
    this.#secrets = secrets;
    this.#volumes = volumes;
  }

  find(id: string): NodeView | undefined {
    const member = this.#platform.members.get(id);
    return member?.liveness === 'left' ? undefined : member;
  }

  nameOf(id: string): string {
    return this.find(id)?.name ?? id.slice(0, 15);
  }

  withNames(spec: ServiceSpec): ServiceSpec {
    return { ...spec, on: spec.on.map((id) => this.find(id)?.name ?? id) };
  }

  isOnline(id: string): boolean {
    return this.#platform.members.get(id)?.liveness === 'up';
  }

  /** Why a node gets no new replica; empty if it can. */
  obstacles(node: NodeView, name: string, spec: ServiceSpec): readonly string[] {
    const holder = this.#volumes.holderOf(name, spec);
    const pinned =
      holder?.canMove === false && holder.node !== node.aid
        ? [`a local volume pins the service to ${this.nameOf(holder.node)}`]
        : [];
    // A hot or nearly full node is better than an empty folder on another.
    const tolerated: readonly string[] = this.#runsWithData(node.aid, name)
      ? node.conditions.map(({ kind }) => kind)
      : [];
    return [...this.#misses(node, name, spec).filter((miss) => !tolerated.includes(miss)), ...pinned];
  }

  /** For the volumes feature, which chooses the holder and the standbys from it. */
  demandOf(name: string): Demand | undefined {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    if (spec === undefined || !hasVolumes(spec)) return undefined;
    const fitting = this.#platform.members.online().filter((node) => this.#misses(node, name, spec).length === 0);
    return {
      volumes: spec.volumes ?? {},
      isRunning: spec.replicas > 0,
      on: spec.on,
      candidates: fitting.map(({ aid }) => aid),
      allows: (id) => {
        const node = this.find(id);
        return node !== undefined && isSelected(node, spec) && node.access?.rights.host !== false;
      },
    };
  }

  /** Why a node must give up a replica even if no other can take it. */
  prohibitions(node: NodeView, spec: ServiceSpec): readonly string[] {
    return this.#eligibility(node, spec).prohibitions;
  }

  /** Asks each node at most once. */
  reports(): Reports {
    const asked = new Map<string, ReturnType<Reports>>();
    return (node) => {
      const report = asked.get(node) ?? this.#ask(node);
      asked.set(node, report);
      return report;
    };
  }

  /** Why each of these nodes gets no replica, or null if one of them can take it. */
  async whyNone(nodes: readonly NodeView[], name: string, spec: ServiceSpec, reports: Reports): Promise<string | null> {
    const reasons = await Promise.all(
      nodes
        .filter((node) => isSelected(node, spec))
        .map(async (node) => {
          const reason = this.obstacles(node, name, spec).join(', ') || refusalOf(await reports(node.aid), spec);
          return reason === null
            ? null
            : `${node.name}: ${reason ?? 'no response; its agent may be too old for services'}`;
        }),
    );
    const gone = spec.on.filter((id) => !this.#platform.members.list().some(({ aid }) => aid === id));
    reasons.push(...gone.map((id) => `${this.nameOf(id)}: named by --on, but no longer a member`));
    return reasons.includes(null) ? null : reasons.slice(0, 8).join('; ') || 'each node runs at most one replica';
  }

  /** Low memory keeps new services away, but evicts none: the kernel ends it by killing the largest process. */
  #misses(node: NodeView, name: string, spec: ServiceSpec): readonly string[] {
    const isThere = (): boolean =>
      this.#isPlaced(node.aid, name) || this.#volumes.holderOf(name, spec)?.node === node.aid;
    return [
      ...this.#eligibility(node, spec).obstacles.filter((miss) => miss !== 'memory-low' || !isThere()),
      ...containerObstacles(node, spec),
      ...this.#portConflicts(node.aid, name, spec),
    ];
  }

  #isPlaced(node: string, name: string): boolean {
    return this.#records.placementOf(name).replicas.some((replica) => replica.node === node);
  }

  #runsWithData(node: string, name: string): boolean {
    return this.#isPlaced(node, name) && this.#records.foldersOn(node).some((folder) => folder.name === name);
  }

  #eligibility(node: NodeView, { on, needs, secrets }: ServiceSpec): ReturnType<typeof eligibility> {
    const missing = Object.values(secrets).filter((name) => !this.#secrets.readers(name).includes(node.aid));
    return eligibility(node, {
      on,
      needs,
      prohibitions: missing.map(
        (name) => `has no secret ${name}; see \`robonet secret set\` or \`robonet node prepare ${node.name}\``,
      ),
    });
  }

  #portConflicts(node: string, name: string, spec: ServiceSpec): readonly string[] {
    const wanted = portsOf(spec);
    if (wanted.length === 0) return [];
    const others = this.#records.assignedTo(node).assignments.filter((other) => other.name !== name);
    return others.flatMap((other) =>
      portsOf(other.spec).flatMap((port) => (wanted.includes(port) ? [`service ${other.name} uses port ${port}`] : [])),
    );
  }

  /** Gives up when the node goes down, so that waiting for it does not delay a failover. */
  async #ask(node: string): ReturnType<Reports> {
    if (!this.isOnline(node)) return undefined;
    const { rpc, members } = this.#platform;
    const down = new AbortController();
    const unsubscribe = members.onChange(() => {
      if (!this.isOnline(node)) down.abort();
    });
    try {
      return await rpc.call(node, 'services.report', {}, { timeoutMs: LIMITS.responseMsMax, signal: down.signal });
    } catch (error) {
      if (isFault(error) || down.signal.aborted) return undefined;
      throw error;
    } finally {
      unsubscribe();
    }
  }
}

/** Undefined if the node did not respond. An older agent would start the service without its volumes. */
export function refusalOf(report: NodeReport | undefined, spec: ServiceSpec): string | null | undefined {
  return report?.refusal === null && hasVolumes(spec) && report.supportsVolumes !== true
    ? 'its agent is too old for volumes'
    : report?.refusal;
}

function containerObstacles({ name, capabilities, access }: NodeView, { containers }: ServiceSpec): readonly string[] {
  if (containers === undefined || capabilities === null) return [];
  if (!capabilities.skills.includes(CONTAINERS_SKILL)) return [`no Podman; run \`robonet image setup --on ${name}\``];
  if (access?.rights.work === false) return [`may not read the mesh's images; run \`robonet node verify ${name}\``];
  const unfit = Object.values(containers).find(({ pin }) => pin?.architectures.includes(capabilities.arch) === false);
  return unfit === undefined ? [] : [`the image ${unfit.image} is not for its architecture, ${capabilities.arch}`];
}

/** Stored definitions name nodes by identity, which survives a rename. */
export function isSelected({ aid }: NodeView, { on }: ServiceSpec): boolean {
  return on.length === 0 || on.includes(aid);
}
