/** The status feature inside the running agent. It works while the features that it uses do not. */
import { federatedField } from './public/federated.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { Provided } from '#agent/platform/contract/contract.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import type { StatusAnswer } from './public/status-answer.ts';
import { pairFindings, unreachedOf } from './doctor/pairs.ts';
import { HealthChecks } from './health-checks.ts';
import { agreedWall } from './public/clocks.ts';
import { ownProblems } from './health/problems.ts';
import { fitted, type HealthReport } from './public/report.ts';
import { OfflinePorts } from './offline-ports.ts';
import { recordRun } from './run-record.ts';
import { raftOf, SANDBOX } from './self-report.ts';
import { locateProblems, type Ports, verdictOf } from './health/verdict.ts';

/** Answers this recent serve several views at once. */
const FRESH_MS = SECOND;
/** Without a new check, older answers are left out. */
const VALID_MS = 10 * SECOND;

async function withExplainedRequests(platform: Platform, status: StatusView): Promise<StatusView> {
  if (status.approvals.length === 0) return status;
  const { explainRequest } = await import('#agent/lib/requests/explain-request.ts');
  return { ...status, approvals: await Promise.all(status.approvals.map((view) => explainRequest(platform, view))) };
}

export function start(platform: Platform): Service<'status'> {
  const { node, settings, stateDirectory, clock } = platform;
  const startedAt = clock.now().mono;
  const run = recordRun(platform);
  let discovery: Provided['discovery'] | undefined;
  const interfaces = (): StatusAnswer['agent']['interfaces'] | undefined => {
    // The platform reports a feature that did not start.
    if (discovery === undefined)
      platform.use('discovery').then(
        (found) => {
          discovery = found;
        },
        () => undefined,
      );
    return discovery?.presence.discovery.verdicts().map(({ name, used, text }) => ({ name, used, text }));
  };
  interfaces();
  const ownReport = (): HealthReport => {
    const { wall, mono } = clock.now();
    const nodes = platform.members.list();
    const problems = [
      ...ownProblems({ ...node.ownStatus(), nodes }, interfaces()?.filter(({ used }) => used).length ?? null),
      ...platform.problems(),
    ];
    return {
      problems,
      omitted: 0,
      wall: clock.rate === 1 ? wall : null,
      uptimeMs: mono - startedAt,
      meshUptimeMs: checks.meshUptimeMs,
      previousRun: run.previous,
      unreached: unreachedOf(nodes),
    };
  };
  const checks: HealthChecks = new HealthChecks(platform, ownReport);
  const offlinePorts = new OfflinePorts(platform);
  const answer = async (maxAgeMs: number, ports?: Ports): Promise<StatusAnswer> => {
    const status = await withExplainedRequests(platform, node.status());
    return {
      ...status,
      raft: raftOf(status, { wall: systemClock.wall(), leftMs: node.leaseMs() }),
      sandbox: SANDBOX,
      ...(await federatedField(node.federation)),
      agent: {
        version: buildIdentity.version,
        build: buildIdentity.build,
        pid: process.pid,
        uptimeMs: Math.round(systemClock.mono()),
        port: node.port,
        stateDirectory,
        configuration: settings.source,
        interfaces: interfaces() ?? [],
        rssBytes: process.memoryUsage.rss(),
      },
      pending: status.state === 'member' ? (discovery?.pendingBoards(status.requests) ?? []) : [],
      ...verdictOf(status, checks.current(maxAgeMs), systemClock.wall(), ports),
    };
  };
  let checkedIndex: number | undefined;
  const checkedAnswer = async (): Promise<StatusAnswer> => {
    // A change to the mesh may have ended a problem that an earlier answer reports.
    const index = node.ownStatus().mesh?.commitIndex;
    const maxAgeMs = index === checkedIndex ? FRESH_MS : 0;
    checkedIndex = index;
    const [ports] = await Promise.all([offlinePorts.read(), checks.refresh(() => maxAgeMs)]);
    return answer(Infinity, ports);
  };
  return {
    provides: {
      ownReport,
      refresh: (maxAge) => checks.refresh(maxAge),
      current: () => {
        const current = checks.current();
        return { checks: current, problems: locateProblems(node.status(), current, systemClock.wall()) };
      },
      agreedWall: async () => {
        await checks.refresh(() => VALID_MS);
        const current = checks.current();
        const readings = platform.members.list().flatMap((member) => {
          const check = current.get(member.aid);
          return !member.self && check !== undefined && 'report' in check && check.report.wall !== null
            ? [{ node: member, wall: check.report.wall }]
            : [];
        });
        return agreedWall({ node: platform.members.self(), wall: clock.now().wall }, readings);
      },
    },
    rpc: {
      'status.report': ({ bytesMax, meshUptimeMs }, { from }) => {
        checks.noteMeshUptime(platform.members.find(from), meshUptimeMs);
        return fitted(ownReport(), bytesMax);
      },
    },
    api: {
      status: () => answer(VALID_MS),
      'status.checked': checkedAnswer,
      'status.features': () => platform.featuresInUse(),
      'status.availability': () => platform.availability(),
      'status.overview': () => platform.overview(),
      events: ({ limit }) => node.recentEvents(limit),
      'heal-report': async () => ({ report: await node.healReport() }),
      doctor: async ({ peers }) => {
        const { kind, reason } = platform.binding();
        const hardware = await platform.use('hardware').catch(() => undefined); // the verdict reports it
        const report = await (
          await import('./doctor/doctor.ts')
        ).runDoctor({
          selfName: settings.name,
          discovery: discovery?.presence.discovery,
          discoveryEnabled: settings.discovery,
          status: () => node.status(),
          verdict: checkedAnswer(),
          ping: (aid) => node.ping(aid),
          peers: [...settings.peers, ...peers],
          portDefault: settings.port,
          stateDirectory,
          board: hardware && { facts: hardware.facts, runDirectory: platform.runDirectory },
          binding: `identity ${node.ownStatus().self.fingerprint}, binding ${kind} (${reason}); profile: ${hardware?.watch.profileReason ?? 'unknown'}`,
        });
        return {
          ...report,
          findings: [...report.findings, ...pairFindings(platform.members.list(), checks.current(VALID_MS))],
        };
      },
    },
    stop: () => run.stop(),
  };
}
