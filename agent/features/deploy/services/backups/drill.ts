/**
 * Runs a backup drill: starts an isolated copy of an app on data from a backup, checks the copy, and removes it. The
 * copy is not a service of the mesh.
 */
import { secretTitle } from '#mesh/approvals/secret-titles.ts';
import { Mutex } from 'async-mutex';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { startPeriodOf } from '../public/containers.ts';
import { drillCopy, type DrillCopy, drillLabel } from '../public/drill-copy.ts';
import { dataPathsOf } from '../public/host-data.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { PartReader } from '#agent/platform/codec/parts-stream.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import { CONTAINER_DATA, CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { ServiceWorkload } from '#agent/platform/workloads/workloads.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { Health } from '../replicas/health.ts';
import { prepareGroup } from '../replicas/local-containers.ts';
import type { Parts } from '../cluster/parts.ts';
import { checkPort } from '../replicas/probe.ts';
import { whyFrontendIsClosed } from '../cluster/serving.ts';
import { workloadOf } from '../replicas/supervisor.ts';
import { endpointsOf, isolated } from '../records/saved-service.ts';
import { HOST_PATHS, type HostPaths } from '../data/host-paths.ts';
import { variablesOn, withVariables } from '../records/node-selectors.ts';

/** The name of the drill's copy. It is longer than a service name may be, so it cannot collide with a service. */
const COPY = 'temporary-copy-of-an-app-in-a-backup-drill';
const DEFINITION_BYTES_MAX = 4 * 1024 ** 2;
/** The disk space that a drill leaves free, so that it does not fill the disk of the running apps. */
const SPARE_BYTES = 512 * 1024 ** 2;

interface Request {
  readonly name: string;
  readonly bytes: number;
}

interface Result {
  readonly ok: boolean;
  readonly text: string;
}

export class Drills {
  readonly #parts: Parts;
  readonly #paths: HostPaths;
  readonly #oneAtATime = new Mutex();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#paths = parts.platform.machine.use(HOST_PATHS);
  }

  /** Runs a drill on an online node with Podman. Prefers the app's own node, which has the app's images and secrets. */
  async run(request: Request, { principal, body, signal }: ApiContext): Promise<Result> {
    const { platform, records, encryption } = this.#parts;
    const { name } = request;
    const able = platform.members
      .online()
      .filter(({ capabilities }) => capabilities?.skills.includes(CONTAINERS_SKILL));
    const node =
      able.find(({ aid }) => records.placementOf(name).replicas.some((each) => each.node === aid)) ??
      able.find(({ aid }) => encryption.isReader(name, aid)) ??
      able[0];
    if (node === undefined) return { ok: false, text: 'no online node runs containers' };
    const [result] = await Array.fromAsync(
      platform.as(principal).streams.open(node.aid, 'services.drill-here', request, { signal, upload: body }),
    );
    return result ?? { ok: false, text: `${node.name} gave no result` };
  }

  runHere(request: Request, upload: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Result> {
    return this.#oneAtATime.runExclusive(async () => {
      try {
        await this.#remove();
        return { ok: true, text: await this.#startAndCheck(request, new PartReader(upload), signal) };
      } catch (error) {
        return { ok: false, text: this.#parts.platform.redactor.mask(messageOf(error)) };
      } finally {
        await this.#remove();
      }
    });
  }

  /** Removes the containers and files that a crash during a drill left behind. */
  removeLeftovers(): Promise<void> {
    return this.#oneAtATime.runExclusive(() => this.#remove());
  }

  async #startAndCheck({ name, bytes }: Request, upload: PartReader, signal: AbortSignal): Promise<string> {
    const { platform } = this.#parts;
    const copy = validate(drillCopy, await json(upload.next(DEFINITION_BYTES_MAX)));
    const saved = copy.spec;
    const secrets = await this.#secretsOf(name, copy);
    const refusal = saved.containers === undefined ? 'it has no containers' : platform.workloads.refusal();
    if (refusal !== null) throw new Error(refusal);
    const paths = await this.#unpackVolumes(Object.keys(saved.volumes ?? {}), bytes, upload);

    const hostPaths = dataPathsOf(saved);
    const found = await Promise.all(hostPaths.map((path) => this.#paths.kindOf(path)));
    const spec = isolated(
      saved,
      hostPaths.filter((_, index) => found[index] !== 'file'),
    );
    const assignment = { name: COPY, version: versionOf(spec), spec };
    const variables = variablesOn(platform.members.self(), spec);
    const group = await prepareGroup(platform, withVariables({ ...assignment, variables }), undefined, name);
    const workload = { ...workloadOf(assignment, secrets), group, volumes: { paths }, isOffline: true };
    await platform.workloads.services.start(workload);
    await this.#awaitHealth(workload, saved, signal);
    const without = hostPaths.length === 0 ? '' : `, without ${hostPaths.join(', ')}`;
    return `healthy on ${platform.members.self().name} with ${formatBytes(bytes)} from the backup${without}`;
  }

  /**
   * Returns the copy's secrets by variable name. Throws unless its version is approved, because any member could have
   * written the backup.
   */
  async #secretsOf(name: string, { spec: saved, secrets: sealed }: DrillCopy): Promise<Record<string, string>> {
    const { platform, permissions } = this.#parts;
    const members = platform.members.list();
    const on = saved.on.map((node) => members.find((member) => member.name === node)?.aid ?? node);
    if (permissions.refusal(name, { ...saved, on }, undefined, 0) !== null)
      throw new Error('the backup has a version that is no longer approved; back up again');
    const service = await platform.use('secrets');
    const values: Record<string, string> = {};
    for (const [variable, secret] of Object.entries(saved.secrets)) {
      const envelope = sealed?.[secret];
      const value =
        sealed === undefined
          ? await service.read(secret, 'the drill', { isUse: false })
          : envelope && service.open(drillLabel(secret), envelope);
      if (value === undefined) throw new Error(`${platform.members.self().name} may not read ${secretTitle(secret)}`);
      platform.redactor.add(value);
      values[variable] = value;
    }
    return values;
  }

  async #unpackVolumes(names: readonly string[], bytes: number, upload: PartReader): Promise<Record<string, string>> {
    const folder = this.#folder();
    if (folder === undefined) throw new Error('the data disk is missing');
    if ((await this.#paths.create(folder)) < bytes + SPARE_BYTES)
      throw new Error(`${this.#parts.platform.members.self().name} has no room for a copy of ${formatBytes(bytes)}`);
    for (const name of names) {
      await this.#paths.create(join(folder, name));
      await this.#paths.unpack(join(folder, name), upload.next());
    }
    return Object.fromEntries(names.map((name) => [name, join(folder, name)]));
  }

  /** Waits until the copy is healthy by the rules for a new replica. Throws if the copy fails. */
  async #awaitHealth(workload: ServiceWorkload, spec: ServiceSpec, signal: AbortSignal): Promise<void> {
    const { workloads, clock } = this.#parts.platform;
    const health = new Health(startPeriodOf(spec));
    const runCommand = async (command: readonly string[] | undefined): Promise<string | null> => {
      const result = command && (await workloads.services.exec(workload, command, LIMITS.healthCommandMsMax));
      return result === undefined || result.code === 0 ? null : 'the health command fails';
    };
    health.onStarted();
    for (;;) {
      await clock.sleep(SECOND, { signal });
      const state = await workloads.services.inspect(COPY);
      if (state === undefined) throw new Error('its containers were stopped');
      const failure =
        state.unready ??
        whyFrontendIsClosed(spec, state) ??
        (await this.#checkPort(spec)) ??
        (await runCommand(spec.healthCommand));
      const hasFailed = health.observe(state, failure, clock.mono());
      const { status } = health;
      if (hasFailed || state.containers?.some((each) => each.state === 'failed') === true)
        throw new Error(status.detail ?? 'it is not healthy');
      if (status.state === 'healthy' && status.isOnTrial === false) return;
    }
  }

  /** Returns why the port check failed, or null. The copy publishes no port, so the check connects to the container. */
  async #checkPort(spec: ServiceSpec): Promise<string | null> {
    if (spec.port === undefined) return null;
    const { containers, services } = this.#parts.platform.workloads;
    let failure: string | null = `no container has port ${spec.port}`;
    for (const { container, port } of endpointsOf(spec, spec.port)) {
      const host = await containers.addressOf(COPY, container);
      if (host !== undefined) failure = await checkPort(services, spec.port, spec.health, { host, port });
      if (failure === null) break;
    }
    return failure;
  }

  #folder(): string | undefined {
    const parent = this.#parts.platform.dataDisk.folder('services');
    return parent && join(parent, 'drill');
  }

  /**
   * Removes the copy. The drill's folder is created first and removed last, so if it is absent, nothing else is left.
   */
  async #remove(): Promise<void> {
    const folder = this.#folder();
    if (folder === undefined || (await this.#paths.kindOf(folder)) !== 'folder') return;
    await this.#parts.platform.workloads.services.stop(COPY);
    await this.#paths.remove(join(CONTAINER_DATA, COPY));
    await this.#paths.remove(folder);
  }
}
