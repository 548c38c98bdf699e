/** What services add to the mesh-wide list of problems. */
import { SPREAD_APPS, appHistory } from '../public/remedies.ts';
import { serviceDetails } from '#agent/platform/health/common-remedies.ts';
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isUneven } from '../placement/capacity.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import type { Obligations } from '../replicas/obligations.ts';
import { unapprovedUlimits } from '#agent/platform/workloads/container-spec.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { NodeReport } from '../public/schemas.ts';
import { localData } from './local-data.ts';
import { leftBehind } from '../replicas/left-data.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Definition } from '../records/records.ts';
import { isPrivileged, versionOf } from '../public/versions.ts';
import { followedDevicesOf, lackedDevices, staysWithPaths } from '../placement/devices.ts';
import { AwayFromHome } from './away-from-home.ts';
import { unfinishedMove } from './from-docker.ts';
import { deviceProblems, missingDevice, outOfReach } from './device-problems.ts';
import { diskStopProblem } from '../disk-guard/disk-problems.ts';
import { describeFailures, isMissingOn, whyUpdateWaits, isExpectedlyAbsent } from '../cluster/global-services.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { exitedProblem } from './exited.ts';
import { keptUpdateProblem } from './kept-update.ts';
import { readablePasswords } from './readable-passwords.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';
import { isUnencrypted } from '../cluster/app-keys.ts';

const logsOf = (name: string): Remedy =>
  remedy('reads', `service logs ${name}`, ['services.logs', { name }], { role: 'user' });
const adoption = (name: string): Remedy =>
  remedy(
    'repairs',
    `service update ${name} --adopt`,
    ['services.deploy', { name, adopt: true, target: { kind: 'start' } }],
    { role: 'admin-key' },
  );

const roleFor = ({ permissions }: Parts, name: string): Remedy['role'] =>
  permissions.isProtected(name) ? 'admin-key' : 'admin';

/**
 * Returns the remedy that keeps the present version. After an update was undone, a rollback only clears the problem.
 */
const keeping = (parts: Parts, name: string): Remedy =>
  remedy('dismisses', `app rollback ${name}`, ['services.deploy', { name, target: { kind: 'rollback' } }], {
    role: roleFor(parts, name),
  });

/** Returns why a definition is not being rolled out and what to do about it, or null if it is not stalled. */
export function stallOf(
  parts: Parts,
  { key: name, value: { spec, author } }: Entry<Definition>,
): { why: string; advice: Advice } | null {
  const { records, permissions } = parts;
  if (spec.replicas === 0) return null;
  const refusal = permissions.refusal(name, spec, author, spec.replicas);
  if (refusal !== null) return { why: `it may not run: ${refusal}`, advice: advise`Run ${adoption(name)}.` };
  const { failed } = records.placementOf(name);
  const version = versionOf(spec);
  const options = { role: roleFor(parts, name) };
  const rollback = remedy('repairs', `service update ${name} --rollback`, ['services.rollback', { name }], options);
  const failures = describeFailures(parts, name, version);
  if (failures !== '') {
    const retry = remedy(
      'repairs',
      `service update ${name}`,
      ['services.deploy', { name, target: { kind: 'start' } }],
      options,
    );
    const advice = advise`Read ${logsOf(name)}. Then correct the service, try again with ${retry}, or run ${rollback}.`;
    return { why: `the new version failed ${failures}`, advice };
  }
  if (!failed.includes(version)) return null;
  return {
    why: `the new version kept failing, so the last healthy version took its place`,
    advice: advise`Read ${logsOf(name)}. Then correct the service, or run ${rollback}.`,
  };
}

export class Problems {
  readonly #parts: Parts;
  readonly #obligations: Obligations;
  readonly #awayFromHome: AwayFromHome;
  /** Since when each service has lacked replicas. */
  #shortSince = new Map<string, number>();

  constructor(parts: Parts, obligations: Obligations) {
    this.#obligations = obligations;
    this.#parts = parts;
    this.#awayFromHome = new AwayFromHome(parts);
  }

  list({ replicas }: NodeReport): readonly Problem[] {
    const entries = this.#parts.records.all();
    const hasRemoteDevice = this.#parts.platform.members.list().some(isRemote);
    const passwordsOf = (name: string, spec: ServiceSpec): readonly Problem[] =>
      hasRemoteDevice && isUnencrypted(this.#parts.platform, name) ? readablePasswords(name, spec) : [];
    // A remote device knows too little of the other nodes to judge the mesh.
    const ofMesh = isRemote(this.#parts.platform.members.self())
      ? []
      : [
          ...this.#degraded(entries),
          ...this.#uneven(),
          ...this.#awayFromHome.problems(entries),
          ...entries.flatMap((entry) =>
            [
              ...this.#ofDefinition(entry),
              ...this.#ofRevokedDevice(entry),
              ...this.#leftData(entry),
              ...localData(this.#parts, entry.key, entry.value.spec),
              ...ulimits(entry),
              ...unfinishedMove(entry),
              ...passwordsOf(entry.key, entry.value.spec),
            ].map((problem) => ({ ...problem, service: entry.key })),
          ),
        ];
    const ofNode = replicas.flatMap((replica) => {
      const { name, state } = replica;
      const ofDisk =
        diskStopProblem(this.#parts, name, roleFor(this.#parts, name)) ?? this.#obligations.pathProblem(replica);
      const device = replica.isBlocked === true ? this.#parts.devices.awaited.get(name) : undefined;
      const problem =
        keptUpdateProblem(this.#parts, replica, roleFor(this.#parts, name)) ??
        missingDevice(name, device) ??
        ofDisk ??
        failing(replica, this.#restoreOf(replica))[0] ??
        this.#afterCrashLoop(replica)[0] ??
        exitedProblem(this.#parts, replica, roleFor(this.#parts, name));
      if (problem === undefined) return [];
      const isDown = state === 'failing' || replica.isServing === true || problem.severity === 'critical';
      const needsDisk = device === undefined && (replica.isBlocked === true || replica.failedToStart === true);
      const isOnlyReplica = this.#parts.nodes.replicasOf(name).length <= 1;
      const links = isDown && {
        isOutage: isOnlyReplica && state !== 'healthy' && replica.isServing !== true && replica.isReachable !== true,
        explains: [fact('serving', name)],
        dependsOn: [
          fact('storing', this.#parts.volumes.setOf(name)),
          ...(needsDisk ? [fact('mounted', this.#parts.platform.members.self().aid)] : []),
        ],
      };
      return [{ ...problem, subject: name, service: name, ...links }];
    });
    return [
      ...ofNode,
      ...replicas.flatMap((replica) => deviceProblems(this.#parts, replica)),
      ...entries.flatMap((entry) => this.#missingHere(entry)),
      ...ofMesh.map((problem): Problem => ({ ...problem, scope: 'mesh' })),
    ];
  }

  /**
   * Returns the problem of a global service that cannot start on this node, or whose update waits. Each node reports
   * this for itself, since only it knows whether it runs services at all.
   */
  #missingHere({ key: name, value: { spec } }: Entry<Definition>): readonly Problem[] {
    const { platform, nodes } = this.#parts;
    const self = platform.members.self();
    const isExpected = isMissingOn(this.#parts, self, name, spec) && platform.workloads.refusal() === null;
    const obstacles = isExpected ? nodes.obstacles(self, name, spec) : [];
    const wait = self.leader && !isExpectedlyAbsent(this.#parts, name, spec) ? whyUpdateWaits(this.#parts, name) : null;
    const why = obstacles.length > 0 ? `its present version cannot start here: ${obstacles.join(', ')}` : wait;
    if (why === null) return [];
    const text = `service ${name} is incomplete: ${why}`;
    const advice = advise`Remove that cause, or choose other nodes. See ${serviceDetails(name)}.`;
    const plain = { headline: `${name} is incomplete: ${why}` };
    const words = { text, ...(why === wait && { plain }), ...advice };
    return [{ code: 'SERVICE_DEGRADED', severity: 'warning', subject: `${name} here`, service: name, ...words }];
  }

  /**
   * Returns a notice if the apps are spread unevenly. An app without a home does not move back by itself after a
   * failover, because each move restarts it.
   */
  #uneven(): readonly Problem[] {
    const { platform, records, layouts } = this.#parts;
    const code = 'SERVICES_UNEVEN';
    if (!platform.members.self().leader || acceptedRisks(platform, code).length > 0 || !isUneven(layouts.cluster()))
      return [];
    // After the missing node's return, the apps would have to move again.
    if (platform.members.list().some(isMissing)) return [];
    const isReturning = (name: string): boolean => records.placementOf(name).home?.absence !== undefined;
    if (records.all().some(({ key }) => isReturning(key))) return [];
    const advice = advise`Run ${SPREAD_APPS}, which restarts those that move. To leave them where they are, run ${acceptance(code)}.`;
    const text = 'the apps are spread unevenly over the nodes';
    return [{ code, severity: 'notice', text, risks: ['mesh'], ...advice }];
  }

  /**
   * Returns advice to restore a blocked replica's local volume, or ''. The volumes feature watches only replicated
   * volumes, so a lost local volume shows as a replica that cannot start.
   */
  #restoreOf({ name, isBlocked }: NodeReport['replicas'][number]): Advice | string {
    const { platform, records, volumes } = this.#parts;
    const spec = isBlocked === true ? records.definitions.local.get(name)?.value.spec : undefined;
    const hasLocalVolume = spec !== undefined && volumes.holderOf(name, spec)?.canMove === false;
    const restore = hasLocalVolume ? platform.restoreAdvice(name, 'lost') : undefined;
    return restore === undefined ? '' : advise` If its data is lost, ${restore}.`;
  }

  /**
   * Returns a warning for a replica that moved here because of a crash loop and is not stable yet. Its failure count
   * was reset, so it looks healthy until it crashes again.
   */
  #afterCrashLoop({ name, isStable }: NodeReport['replicas'][number]): readonly Problem[] {
    const { platform, records, nodes } = this.#parts;
    const { aid } = platform.members.self();
    const { tried } = records.placementOf(name).replicas.find(({ node }) => node === aid) ?? {};
    if (tried === undefined || isStable === true) return [];
    const names = tried.map((node) => nodes.nameOf(node)).join(', ');
    const text = `service ${name} kept failing on ${names}, and is not stable here yet`;
    return [{ code: 'SERVICE_FAILING', severity: 'warning', subject: name, text, ...advise`Read ${logsOf(name)}.` }];
  }

  /**
   * Returns the problems of services with too few replicas. A replica that its node cannot update counts as missing.
   */
  #degraded(entries: readonly Entry<Definition>[]): readonly Problem[] {
    const { platform, nodes } = this.#parts;
    const now = platform.clock.now().mono;
    const earlier = this.#shortSince;
    this.#shortSince = new Map();
    return entries.flatMap(({ key: name, value: { spec } }): Problem[] => {
      const replicas = nodes.replicasOf(name);
      const placed = replicas.filter(({ node }) => nodes.isOnline(node));
      const isSettled = placed.length >= spec.replicas && placed.every(({ version }) => version === versionOf(spec));
      if (isSettled || isExpectedlyAbsent(this.#parts, name, spec)) return [];
      const common = { service: name, ...advise`See ${serviceDetails(name)}.` };
      if (placed.length >= spec.replicas) {
        const fitting = platform.members.online().filter((node) => nodes.obstacles(node, name, spec).length === 0);
        const updated = placed.filter(
          ({ node, version }) => version === versionOf(spec) && !fitting.some(({ aid }) => aid === node),
        );
        const text = `service ${name} is stalled: too few nodes can run its new version`;
        return fitting.length + updated.length < spec.replicas
          ? [{ code: 'SERVICE_STALLED', severity: 'warning', subject: `${name} nodes`, text, ...common }]
          : [];
      }
      const since = earlier.get(name) ?? now;
      this.#shortSince.set(name, since);
      const severity = placed.length === 0 && now - since >= LIMITS.outageGraceMs ? 'critical' : 'warning';
      const summary = `${String(placed.length)} of ${String(spec.replicas)} replicas on reachable nodes`;
      const possibleHosts = spec.on.length > 0 ? spec.on : platform.members.list().map(({ aid }) => aid);
      const hosts = [...replicas.map(({ node }) => node), ...possibleHosts].filter((node) => !nodes.isOnline(node));
      const isAbsent = (device: string): boolean =>
        platform.members.online().every((node) => lackedDevices(node, spec).includes(device));
      const absentDevice = followedDevicesOf(spec).find(isAbsent);
      // A remote device, a node that may be away, and a node with the app's device run the app without their link.
      const runsAlone = (node: string): boolean =>
        isRemote(nodes.find(node)) || mayBeAway(platform, node) || followedDevicesOf(spec).length > 0;
      const mayStillRun = placed.length === 0 && replicas.some(({ node }) => runsAlone(node));
      const links = {
        ...(mayStillRun && { isUnreachable: true, plain: { headline: `${name} is out of reach` } }),
        isOutage: placed.length === 0 && !mayStillRun,
        explains: [fact('serving', name)],
        dependsOn: [fact('storing', name), ...hosts.slice(0, 4).map((node) => fact('online', node))],
      };
      const ofDevice = missingDevice(name, absentDevice);
      // The device may well be plugged into the offline node.
      if (ofDevice !== undefined && placed.length === replicas.length)
        return [{ ...ofDevice, severity, service: name, explains: links.explains, isOutage: links.isOutage }];
      const host = nodes.nameOf(replicas[0]?.node ?? '');
      const withDevice = mayStillRun && absentDevice !== undefined && outOfReach(name, host, absentDevice);
      return [
        {
          code: 'SERVICE_DEGRADED',
          severity,
          subject: name,
          text: `service ${name} has ${summary}`,
          summary,
          ...links,
          ...common,
          ...withDevice,
        },
      ];
    });
  }

  #ofDefinition(entry: Entry<Definition>): readonly Problem[] {
    const { key: name, value } = entry;
    const stall = this.#afterTakeover(entry) ?? stallOf(this.#parts, entry);
    if (stall !== null)
      return [
        {
          code: 'SERVICE_STALLED',
          severity: 'critical',
          subject: name,
          text: `service ${name} is stalled: ${stall.why}`,
          ...stall.advice,
        },
      ];
    const undone = this.#parts.records.undoneTo(name, value.spec);
    const { volumes } = this.#parts;
    // The node of an app that awaits its owner's choice reports that.
    const awaitsChoice = volumes.setsOf(name).some((set) => volumes.keptUpdateOf(set) !== undefined);
    if (undone?.undo !== undefined && !awaitsChoice)
      return [
        {
          code: 'SERVICE_STALLED',
          severity: 'warning',
          subject: name,
          text: `the update of ${name} to a new version was undone: ${undone.undo.reason}`,
          plain: {
            headline: `The update of ${name} failed, and was undone`,
            data:
              undone.isUnattended === true
                ? 'Anything that the new version had saved is still in the app, or set aside in a snapshot.'
                : 'Nothing that it had received from outside is lost.',
          },
          dependsOn: [fact('storing', name), fact('serving', name)],
          ...advise`Correct the app, or keep the present version with ${keeping(this.#parts, name)}.`,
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
        ...advise`Run ${adoption(name)}.`,
      },
    ];
  }

  /** Returns why a service waits after a takeover: its host paths are approved only for the node that it has left. */
  #afterTakeover({ key: name, value: { spec } }: Entry<Definition>): { why: string; advice: Advice } | undefined {
    const { volumes, nodes } = this.#parts;
    const [tied = ''] = spec.on;
    const holder = volumes.holderOf(name, spec)?.node;
    const isWaiting = staysWithPaths(spec) && spec.replicas > 0 && !nodes.isOnline(tied);
    if (!isWaiting || holder === undefined || !nodes.isOnline(holder)) return undefined;
    const node = nodes.nameOf(holder);
    const place = { name, target: { kind: 'place', node } } as const;
    const role = roleFor(this.#parts, name);
    const run = remedy('repairs', `service update ${name} --on ${node}`, ['services.deploy', place], { role });
    const why = `its volumes are on ${node}, but its host paths are approved only for ${nodes.nameOf(tied)}`;
    return { why, advice: advise`Let it use those of ${node} with ${run}.` };
  }

  #ofRevokedDevice({ key: name, value }: Entry<Definition>): readonly Problem[] {
    const { permissions } = this.#parts;
    const device = permissions.revokedAuthor(name, value);
    if (device === undefined || permissions.revocation(name, value.spec, value.author) !== null) return [];
    const text = `${name} was last changed from the paired browser ${device.name}, which is revoked`;
    const history = appHistory(name);
    const advice = advise`Check ${history}. If that change was yours, run ${adoption(name)}.`;
    return [{ code: 'SERVICE_UNADOPTED', severity: 'warning', subject: name, text, ...advice }];
  }

  #leftData({ key: name, value: { spec } }: Entry<Definition>): readonly Problem[] {
    return leftBehind(this.#parts, name).map(({ node: id, path }) => {
      const node = this.#parts.nodes.nameOf(id);
      const text = `service ${name} runs without the data that it left in ${path} on ${node}`;
      const isExcluded = spec.on.length > 0 && !spec.on.includes(id);
      const role = roleFor(this.#parts, name);
      const place = { name, target: { kind: 'place', node } } as const;
      const back = remedy('repairs', `service update ${name} --on ${node}`, ['services.deploy', place], { role });
      const dismiss = remedy(
        'dismisses',
        `service dismiss ${name} --on ${node}`,
        ['services.dismiss', { name, node }],
        { role },
      );
      // --on rules that node out after the owner has moved the service back from it.
      const advice = isExcluded
        ? advise`Copy what you need, then run ${dismiss}.`
        : advise`Move it back with ${back}. Or copy what you need and run ${dismiss}.`;
      return {
        code: 'SERVICE_DATA_LEFT',
        severity: 'critical',
        subject: `${name} on ${node}`,
        text,
        ...advice,
        dependsOn: [fact('online', id)],
      };
    });
  }
}

function ulimits({ key: name, value: { spec } }: Entry<Definition>): readonly Problem[] {
  const limits = [...new Set(Object.values(spec.containers ?? {}).flatMap(unapprovedUlimits))];
  if (limits.length === 0) return [];
  const text = `service ${name} starts without its raised ulimits (${limits.join(', ')}) until they are approved`;
  const next = advise`${inTerminal('Run `robonet app up` in its folder.')} Without a Compose file, set \`hasGrantedUlimits\` in its containers.`;
  return [{ code: 'SERVICE_ULIMITS_UNAPPROVED', severity: 'warning', subject: name, text, ...next }];
}

function failing(
  {
    name,
    state,
    detail,
    failures = 0,
    recoveries = 0,
    isBlocked = false,
    failedToStart = false,
    isLeftRunning = false,
    isServing = false,
    closedPort,
    containers = [],
  }: NodeReport['replicas'][number],
  restore: Advice | string,
): readonly Problem[] {
  const isLooping = failures >= LIMITS.crashLoopFailures;
  const isPartlyDown = isServing && containers.some((each) => each.state === 'unhealthy');
  // No restart policy starts such a container again.
  const staysDown = containers.some((each) => each.state === 'failed');
  if (state !== 'failing' && !isLooping && !isPartlyDown) {
    if (closedPort !== undefined) {
      const advice = advise`Read ${logsOf(name)}. Correct the port, or remove it if it is unused.`;
      return [
        { code: 'SERVICE_FAILING', severity: 'warning', text: `service ${name} runs, but ${closedPort}`, ...advice },
      ];
    }
    if (recoveries < LIMITS.recoveriesMax) return [];
    const restart = remedy('dismisses', `service update ${name} --restart`, ['services.restart', { name }], {
      role: 'admin-key',
    });
    return [
      {
        code: 'SERVICE_FAILING',
        severity: 'warning',
        subject: name,
        text: `service ${name} failed ${String(recoveries)} times in 24 hours`,
        ...advise`Read ${logsOf(name)}. Once the cause is gone, ${restart} resets the count.`,
      },
    ];
  }
  const text = `service ${name} is failing${isServing ? ' in part' : ''}: ${detail ?? `it has restarted ${String(failures)} times in a row`}`;
  return [
    {
      code: 'SERVICE_FAILING',
      severity: isLooping || isBlocked || staysDown || (isLeftRunning && !isServing) ? 'critical' : 'warning',
      subject: name,
      text,
      summary: isBlocked ? 'cannot start without the volumes' : undefined,
      // A replica that has not started has written no log.
      ...(isBlocked || failedToStart
        ? advise`Remove that cause; ${serviceDetails(name)} shows the next attempt.${restore}`
        : advise`Read ${logsOf(name)}.`),
    },
  ];
}

function isMissing({ self, liveness, capabilities, access }: NodeView): boolean {
  return !self && !isRemote({ access }) && liveness !== 'up' && liveness !== 'left' && capabilities?.sleeps !== true;
}
