/** What services add to the mesh-wide list of problems. */
import type { Problem } from '#agent/platform/health/health.ts';
import { unapprovedUlimits } from '#agent/platform/workloads/container-spec.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { NodeReport } from './contract.ts';
import { leftBehind, nextStepFor } from './left-data.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { Parts } from './parts.ts';
import type { Definition } from './records.ts';
import { isPrivileged, versionOf } from './public/versions.ts';

/** Why a definition is not being rolled out, and what to do. */
export function stallOf(
  { records, permissions }: Parts,
  { key: name, value: { spec, author } }: Entry<Definition>,
): { why: string; next: string } | null {
  if (spec.replicas === 0) return null;
  const refusal = permissions.refusal(name, spec, author, spec.replicas);
  if (refusal !== null) return { why: `it may not run: ${refusal}`, next: `robonet service update ${name} --adopt` };
  const { failed, proven } = records.placementOf(name);
  const version = versionOf(spec);
  if (!failed.includes(version)) return null;
  return {
    why: `version ${version.slice(0, 7)} kept failing, so the last healthy version ${proven[0]?.slice(0, 7) ?? ''} took its place`,
    next: `Read \`robonet service logs ${name}\`. Then correct the service, or run \`robonet service update ${name} --rollback\`.`,
  };
}

export class Problems {
  readonly #parts: Parts;
  /** Since when each service has lacked replicas. */
  #shortSince = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  list({ replicas }: NodeReport): readonly Problem[] {
    const entries = this.#parts.records.all();
    const ofMesh = [
      ...this.#degraded(entries),
      ...entries.flatMap((entry) => [
        ...this.#ofDefinition(entry),
        ...this.#ofRevokedDevice(entry),
        ...this.#leftData(entry),
        ...ulimits(entry),
      ]),
    ];
    const ofNode = replicas.flatMap((replica) => {
      const problems = failing(replica);
      return problems.length > 0 ? problems : this.#afterCrashLoop(replica);
    });
    return [...ofNode, ...ofMesh.map((problem): Problem => ({ ...problem, scope: 'mesh' }))];
  }

  /** A replica that moves because of a crash loop counts its failures anew, and looks healthy until it crashes again. */
  #afterCrashLoop({ name, isStable }: NodeReport['replicas'][number]): readonly Problem[] {
    const { platform, records, nodes } = this.#parts;
    const { aid } = platform.members.self();
    const { tried } = records.placementOf(name).replicas.find(({ node }) => node === aid) ?? {};
    if (tried === undefined || isStable === true) return [];
    const names = tried.map((node) => nodes.nameOf(node)).join(', ');
    const text = `service ${name} kept failing on ${names}, and is not stable here yet`;
    return [
      { code: 'SERVICE_FAILING', severity: 'warning', subject: name, text, next: `robonet service logs ${name}` },
    ];
  }

  /** A replica that its node cannot update counts as missing. */
  #degraded(entries: readonly Entry<Definition>[]): readonly Problem[] {
    const { platform, records, nodes } = this.#parts;
    const now = platform.clock.now().mono;
    const earlier = this.#shortSince;
    this.#shortSince = new Map();
    return entries.flatMap(({ key: name, value: { spec } }): Problem[] => {
      const placed = records.placementOf(name).replicas.filter(({ node }) => nodes.isOnline(node));
      const next = `robonet service list ${name}`;
      if (placed.length >= spec.replicas) {
        const fitting = platform.members.online().filter((node) => nodes.obstacles(node, name, spec).length === 0);
        const updated = placed.filter(
          ({ node, version }) => version === versionOf(spec) && !fitting.some(({ aid }) => aid === node),
        );
        const text = `service ${name} is stalled: too few nodes can run its new version`;
        return fitting.length + updated.length < spec.replicas
          ? [{ code: 'SERVICE_STALLED', severity: 'warning', subject: `${name} nodes`, text, next }]
          : [];
      }
      const since = earlier.get(name) ?? now;
      this.#shortSince.set(name, since);
      const severity = placed.length === 0 && now - since >= LIMITS.outageGraceMs ? 'critical' : 'warning';
      const text = `service ${name} has ${String(placed.length)} of ${String(spec.replicas)} replicas on reachable nodes`;
      return [{ code: 'SERVICE_DEGRADED', severity, subject: name, text, next }];
    });
  }

  #ofDefinition(entry: Entry<Definition>): readonly Problem[] {
    const { key: name, value } = entry;
    const stall = stallOf(this.#parts, entry);
    if (stall !== null)
      return [
        {
          code: 'SERVICE_STALLED',
          severity: 'critical',
          subject: name,
          text: `service ${name} is stalled: ${stall.why}`,
          next: stall.next,
        },
      ];
    const undone = this.#parts.records.undoneTo(name, value.spec);
    if (undone?.undo !== undefined)
      return [
        {
          code: 'SERVICE_STALLED',
          severity: 'warning',
          subject: name,
          text: `the update of ${name} to version ${undone.version.slice(0, 7)} was undone: ${undone.undo.reason}`,
          next: `Read \`robonet app logs ${name}\`. Then correct the app, or keep the present version with \`robonet app rollback ${name}\`.`,
        },
      ];
    if (value.author !== undefined || !isPrivileged(value.spec)) return [];
    const text = `service ${name} has a grant or a secret, but no recorded author`;
    return [
      {
        code: 'SERVICE_UNADOPTED',
        severity: 'notice',
        subject: name,
        text,
        next: `robonet service update ${name} --adopt`,
      },
    ];
  }

  #ofRevokedDevice({ key: name, value }: Entry<Definition>): readonly Problem[] {
    const { permissions } = this.#parts;
    const device = permissions.revokedAuthor(name, value);
    if (device === undefined || permissions.revocation(name, value.spec, value.author) !== null) return [];
    const text = `${name} was last changed from the device ${device.name}, which is revoked`;
    const next = `Check \`robonet app history ${name}\`. If that change was yours, run \`robonet service update ${name} --adopt\`.`;
    return [{ code: 'SERVICE_UNADOPTED', severity: 'warning', subject: name, text, next }];
  }

  #leftData({ key: name, value: { spec } }: Entry<Definition>): readonly Problem[] {
    return leftBehind(this.#parts, name).map(({ node: id, path }) => {
      const node = this.#parts.nodes.nameOf(id);
      const text = `service ${name} runs without the data that it left in ${path} on ${node}`;
      const next = nextStepFor(name, node, spec.on.length > 0 && !spec.on.includes(id));
      return { code: 'SERVICE_DATA_LEFT', severity: 'critical', subject: `${name} on ${node}`, text, next };
    });
  }
}

function ulimits({ key: name, value: { spec } }: Entry<Definition>): readonly Problem[] {
  const limits = [...new Set(Object.values(spec.containers ?? {}).flatMap(unapprovedUlimits))];
  if (limits.length === 0) return [];
  const text = `service ${name} starts without its raised ulimits (${limits.join(', ')}) until they are approved`;
  const next = 'Run `robonet app up` in its folder. Without a Compose file, set `hasGrantedUlimits` in its containers.';
  return [{ code: 'SERVICE_ULIMITS_UNAPPROVED', severity: 'warning', subject: name, text, next }];
}

function failing({
  name,
  state,
  detail,
  failures = 0,
  recoveries = 0,
  isBlocked = false,
}: NodeReport['replicas'][number]): readonly Problem[] {
  const isLooping = failures >= LIMITS.crashLoopFailures;
  if (state !== 'failing' && !isLooping) {
    if (recoveries < LIMITS.recoveriesMax) return [];
    const next = `Read \`robonet service logs ${name}\`. Once the cause is gone, \`robonet service update ${name} --restart\` resets the count.`;
    return [
      {
        code: 'SERVICE_FAILING',
        severity: 'warning',
        subject: name,
        text: `service ${name} failed ${String(recoveries)} times in 24 hours`,
        next,
      },
    ];
  }
  const text = `service ${name} is failing: ${detail ?? `it has restarted ${String(failures)} times in a row`}`;
  return [
    {
      code: 'SERVICE_FAILING',
      severity: isLooping || isBlocked ? 'critical' : 'warning',
      subject: name,
      text,
      next: `robonet service logs ${name}`,
    },
  ];
}
