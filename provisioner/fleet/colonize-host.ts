/** Provisions one host: connect, inspect, check, plan and execute. A fault becomes its outcome, and does not stop other hosts. */
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import type { AgentImages } from '#provisioner/agents/agent-images.ts';
import type { EscrowStore } from '#provisioner/escrow/escrow-store.ts';
import { execute } from '#provisioner/execute/execute.ts';
import { collisionPauseMs, collisionPauseMsMax } from '#provisioner/execute/limits.ts';
import { clearLeftovers } from '#provisioner/execute/staging.ts';
import { type HostRun, type Progress, warn } from '#provisioner/execute/run.ts';
import type { Facts } from '#provisioner/inspect/facts.ts';
import { findRootAccess, inspect } from '#provisioner/inspect/inspect.ts';
import { archOf, judge } from '#provisioner/inspect/judge.ts';
import { plan, planUpgrade, stillHolds } from '#provisioner/plan/planner.ts';
import type { AgentImage } from '#provisioner/plan/step.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import type { Session, SshSession } from '#provisioner/ssh/session.ts';
import type { HostOutcome } from './outcome.ts';
import type { Replacer } from './replace.ts';
import { isOutdated, type Upgrader, type UpgradeState } from './upgrade.ts';
import { HOST_SETTINGS, type HostSettingName, missingSettings } from '#provisioner/plan/host-settings.ts';
import type { NodeClass } from '#mesh/node/state/views.ts';

/** A host to provision, with the functions that connect to it and supply its sudo password. */
export interface FleetHost {
  readonly label: string;
  /** The SSH destination, as `user@host:port`. */
  readonly destination?: string;
  readonly connect: (signal: AbortSignal) => Promise<SshSession>;
  readonly sudoPassword: () => Promise<string | null>;
}

/** Progress events, for display. */
export type HostEvent = Progress | { readonly kind: 'phase'; readonly text: string };

export interface ColonizeOptions {
  readonly images: AgentImages;
  readonly sponsor: Sponsor | null;
  /** The name of the mesh to create on this host; null to join the inviting node's mesh. */
  readonly found: string | null;
  /** The store for next keys on this machine; null to leave each key on its host. */
  readonly escrow: EscrowStore | null;
  /** Whether to install Podman, also on hosts that are already members. */
  readonly podman?: boolean;
  /** The node class to configure. It is not applied to a host whose agent is already running. */
  readonly nodeClass?: NodeClass | undefined;
  /** Asks whether a setting of the host may be changed. Default: no. */
  readonly mayConfigure?: (question: string) => Promise<boolean>;
  /** Decides whether an outdated agent is updated. If absent, hosts that are already members keep their agent. */
  readonly upgrader?: Upgrader;
  /** Lets a host replace an offline node. If absent, a host never takes another node's name. */
  readonly replacer?: Replacer;
  readonly dryRun: boolean;
  readonly report: (host: FleetHost, news: HostEvent) => void;
  readonly signal: AbortSignal;
  /**
   * Receives the session of the host that created the mesh. The session stays open, so that this host can invite the
   * other hosts.
   */
  readonly onFounder?: (root: Session, address: string) => void;
}

/**
 * Provisions one host, and returns a failure as its outcome instead of throwing. If two runs collide on the host, each
 * backs off for a random time; one proceeds, and the other then finds that the host has joined.
 */
export async function colonizeHost(host: FleetHost, options: ColonizeOptions): Promise<HostOutcome> {
  for (let pauseMs = collisionPauseMs; ; pauseMs = nextBackoffMs(pauseMs)) {
    const outcome = await attempt(host, options);
    const collided =
      outcome.kind === 'failed' &&
      outcome.fault.code === ERROR_CODE.hostBeingProvisioned &&
      outcome.fault.retry === 'now';
    if (!collided || pauseMs > collisionPauseMsMax || options.signal.aborted) return outcome;
    await wait(pauseMs * Math.random());
  }
}

async function attempt(host: FleetHost, options: ColonizeOptions): Promise<HostOutcome> {
  const began = performance.now();
  let session: SshSession | null = null;
  const base = (): { label: string; address: string | null; seconds: number } => ({
    label: host.label,
    address: session?.address ?? null,
    seconds: (performance.now() - began) / 1000,
  });
  let keep = false;
  try {
    options.report(host, { kind: 'phase', text: 'connecting' });
    session = await host.connect(options.signal);
    options.report(host, { kind: 'phase', text: 'inspecting' });
    const access = await findRootAccess(session, host.sudoPassword, options.signal);
    const root = asRoot(session, access);
    let facts = await inspect(root, options.signal);
    const occupied = facts.leftovers.filter(({ guarded }) => guarded).map(({ path }) => path);
    if (occupied.length > 0 && !options.dryRun) {
      await clearLeftovers(occupied, {
        target: root,
        label: host.label,
        signal: options.signal,
        report: (progress) => options.report(host, progress),
      });
      facts = await inspect(root, options.signal);
    }
    const founded = options.found !== null && facts.agent?.state === 'member' && facts.agent.meshName === options.found;
    const meshId = founded ? (facts.agent?.meshId ?? null) : (options.sponsor?.meshId ?? null);
    const arch = archOf(facts.machine);
    const image =
      arch === null
        ? null
        : await options.images
            .describe(arch, facts.hasZstd)
            .catch((error: unknown) => (isFault(error) ? error : Promise.reject(error)));
    const verdict = judge(facts, { meshId, agentBytes: image === null || image instanceof Fault ? null : image.bytes });
    if (verdict.kind === 'refused') throw new Fault(verdict.code, `${host.label}: ${verdict.message}`);
    if (verdict.kind === 'member' && options.found === null)
      await checkListed(host.label, verdict.fingerprint, options.sponsor);
    const run: HostRun = {
      label: host.label,
      destination: host.destination,
      target: root,
      sponsor: options.found === null ? options.sponsor : null,
      peers: peersFor(options.sponsor, session),
      isAsPlanned: async () => stillHolds(facts, await inspect(root, options.signal)),
      openImage: (wanted) => options.images.open(wanted),
      report: (progress) => options.report(host, progress),
      signal: options.signal,
      escrow: options.escrow,
      warnings: verdict.kind === 'fit' ? [...verdict.warnings] : [],
      staging: null,
      invitation: null,
      reported: null,
      joined: null,
      confirmedName: null,
      escrowed: null,
    };
    const replace = async (fingerprint: string | null): Promise<string | undefined> => {
      if (run.sponsor === null) return undefined;
      return await options.replacer?.replace(run.sponsor, {
        label: host.label,
        hostname: facts.hostname,
        fingerprint,
        note: (text) => warn(run, text),
        signal: options.signal,
      });
    };
    const settings = await offerSettings(facts, run, options);
    if (options.nodeClass !== undefined && facts.agent?.running === true)
      warn(
        run,
        `its agent runs already, so set its class with \`robonet config set class ${options.nodeClass} --node NODE\``,
      );
    if (verdict.kind === 'member') {
      const replaced =
        options.replacer?.isRequested === true && verdict.fingerprint !== null
          ? await replace(verdict.fingerprint)
          : undefined;
      const extra = [
        ...(options.podman === true ? [{ kind: 'install-podman' } as const] : []),
        ...(settings.length > 0 ? [{ kind: 'configure-host', settings } as const] : []),
      ];
      if (extra.length > 0 && options.dryRun) return { ...base(), kind: 'planned', steps: extra, warnings: [] };
      if (extra.length > 0) await execute(extra, run);
      const upgrade =
        image === null || image instanceof Fault ? null : await offerUpgrade(facts, image, run, options.upgrader);
      if (options.found !== null && options.onFounder !== undefined) {
        keep = true;
        options.onFounder(root, session.address);
      }
      return {
        ...base(),
        kind: 'already-member',
        fingerprint: verdict.fingerprint,
        meshName: verdict.meshName,
        upgrade,
        replaced,
        warnings: run.warnings,
      };
    }
    if (image instanceof Fault) throw image;
    if (image === null)
      throw new Fault(ERROR_CODE.processorUnsupported, `${host.label}: the processor is ${facts.machine}`);
    for (const text of verdict.warnings) options.report(host, { kind: 'warning', text });
    const steps = plan(facts, {
      label: host.label,
      image,
      escrow: options.escrow?.folder ?? null,
      podman: options.podman,
      nodeClass: options.nodeClass,
      settings,
      way: options.found === null ? { kind: 'join', meshId: meshId ?? '' } : { kind: 'found', name: options.found },
    });
    if (options.dryRun) {
      await replace(null);
      return { ...base(), kind: 'planned', steps, warnings: run.warnings };
    }
    await execute(steps, run);
    if (run.joined === null) throw new Fault(ERROR_CODE.hostIdentityUnconfirmed, `${host.label} was not confirmed`);
    if (
      (await offerUpgrade(
        { ...facts, leftovers: [] },
        image,
        { ...run, joined: null, isAsPlanned: () => Promise.resolve(true) },
        options.upgrader,
      )) === 'available'
    )
      run.report({ kind: 'warning', text: 'it joined with the agent that it already had; --upgrade replaces that' });
    if (options.found !== null && options.onFounder !== undefined) {
      keep = true;
      options.onFounder(root, session.address);
    }
    const name = (await replace(run.joined.fingerprint)) ?? run.confirmedName ?? host.label;
    return {
      ...base(),
      kind: 'joined',
      name,
      fingerprint: run.joined.fingerprint,
      meshName: run.joined.meshName,
      escrow: run.escrowed?.path ?? null,
      warnings: run.warnings,
    };
  } catch (error) {
    if (!isFault(error)) throw error;
    return { ...base(), kind: 'failed', fault: error };
  } finally {
    if (!keep) await session?.close();
  }
}

/** Throws unless the mesh lists the host. A host that was removed while it was offline may not know that yet. */
async function checkListed(label: string, fingerprint: string | null, sponsor: Sponsor | null): Promise<void> {
  if (sponsor === null || fingerprint === null) return;
  const listed = await sponsor.sees(fingerprint);
  if (listed === null || listed.liveness === 'left')
    throw new Fault(ERROR_CODE.hostRemoved, `${label}: ${sponsor.where} does not list it as a member`);
}

async function offerSettings(
  facts: Facts,
  run: HostRun,
  options: ColonizeOptions,
): Promise<readonly HostSettingName[]> {
  const accepted: HostSettingName[] = [];
  for (const name of missingSettings(facts, options.podman === true)) {
    const { problem, change } = HOST_SETTINGS[name];
    if ((await options.mayConfigure?.(`On ${run.label}, ${problem}. Fix: ${change}?`)) === true) accepted.push(name);
    else warn(run, `${problem}; run again with --configure-host to ${change}`);
  }
  return accepted;
}

async function offerUpgrade(
  facts: Facts,
  image: AgentImage,
  run: HostRun,
  upgrader: Upgrader | undefined,
): Promise<UpgradeState | null> {
  if (upgrader === undefined || facts.agent === null || !isOutdated(facts.agent, image)) return null;
  return await upgrader(run.label, facts.agent, () => execute(planUpgrade(facts, image), run));
}

/**
 * Returns the inviting node's `host:port`, for a host that cannot find it by multicast. If that node runs on this
 * machine, the address is this end of the SSH connection.
 */
function peersFor(sponsor: Sponsor | null, session: SshSession): readonly string[] {
  if (sponsor === null) return [];
  const address = sponsor.address ?? session.ownAddress;
  if (address === null || address.startsWith('127.') || address === '::1') return [];
  return [address.includes(':') ? `[${address}]:${sponsor.port}` : `${address}:${sponsor.port}`];
}
