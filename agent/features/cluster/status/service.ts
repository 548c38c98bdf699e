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
import type { Finding } from './doctor/report.ts';
import { differenceOf, ownConsequences } from './dependencies/collect.ts';
import { Relays } from './dependencies/relays.ts';
import { voteConsequences } from './dependencies/votes.ts';
import { HealthChecks } from './health-checks.ts';
import { agreedWall } from './public/clocks.ts';
import { ownProblems } from './health/problems.ts';
import { fitted, type HealthReport } from './public/report.ts';
import { Absences } from './absences.ts';
import { acceptedOverview, acceptRisks } from './accept.ts';
import { type Assessed, factOf, ObligationTracker, unexplained } from './health/obligations.ts';
import { forReader } from './health/rights.ts';
import type { HealthInterface } from './contract.ts';
import type { Verdict } from './public/verdict.ts';
import { requestFor } from '#agent/lib/requests/for-caller.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { denialNotices } from './denial-notices.ts';
import { recordRun } from './run-record.ts';
import { raftOf, sandboxOf } from './self-report.ts';
import { type Findings, locateProblems, verdictOf } from './health/verdict.ts';
import { ExpectedAbsences } from './expected-absences.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { OftenOffVoters } from './often-off.ts';
import { announceFormerNames } from './former-names.ts';

/** The age up to which a node's health report is reused, so that several views share one request. */
const FRESH_MS = SECOND;
/** The age beyond which a node's health report is left out of a status that fetches no new reports. */
const VALID_MS = 10 * SECOND;
const FIGURES_WAIT_MS = 500;

function addressedTo(platform: Platform, principal: Principal, status: StatusAnswer): StatusAnswer {
  const { authority } = platform;
  const voters = status.nodes.filter(({ voter }) => voter);
  const onlyVoter = voters.length === 1 ? voters[0]?.name : undefined;
  const reader = { role: principal.role, actsAsAdmin: authority.actsAsAdmin(principal), onlyVoter };
  // A problem about a request quotes its description.
  const textFor = (text: string): string =>
    status.approvals.reduce(
      (shown, view) => shown.replace(view.what, () => requestFor(platform, principal, view).what),
      text,
    );
  return {
    ...status,
    approvals: status.approvals.map((view) => requestFor(platform, principal, view)),
    problems: [
      ...status.problems.map((problem) => forReader({ ...problem, text: textFor(problem.text) }, reader)),
      ...denialNotices(platform, principal),
    ],
  };
}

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
  const stopAnnouncing = announceFormerNames(platform);
  const checks = new HealthChecks(platform);
  const expected = new ExpectedAbsences(platform);
  platform.loop('timing expected absences', { every: VALID_MS }, () => expected.record().catch(ignoreLostQuorum));
  const relays = new Relays(platform);
  const wakeOn = [(wake: () => void): (() => void) => platform.members.onChange(wake)];
  platform.loop('recording which remote devices connect here', { every: VALID_MS, wakeOn }, () =>
    relays.record().catch(ignoreLostQuorum),
  );
  const offline = new Absences(platform);
  platform.loop('listing what depends on offline nodes', { every: VALID_MS / 2, wakeOn }, () =>
    offline.readInventories(),
  );
  const findings = (obligations: readonly Assessed[]): Findings => ({
    obligations,
    consequences: offline.consequences,
    cutOff: relays.cutOff(),
    excused: expected.excused(),
  });
  const oftenOff = new OftenOffVoters();
  platform.loop('counting the absences of voters', { every: VALID_MS }, () =>
    oftenOff.observe(platform.members.list(), clock.mono()),
  );
  const tracker = new ObligationTracker();
  const examine = (): { readonly report: HealthReport; readonly obligations: readonly Assessed[] } => {
    const { wall, mono } = clock.now();
    const nodes = platform.members.list();
    const self = platform.members.self().aid;
    // Tests do not speed up the work that meets obligations.
    const obligations = tracker.assess(
      platform.members.isRefused() ? [] : platform.obligations(),
      self,
      systemClock.mono(),
    );
    const witnessed = obligations.filter(({ witness }) => witness === self);
    const problems = [
      ...ownProblems({ ...node.ownStatus(), nodes }, interfaces()?.filter(({ used }) => used).length ?? null),
      ...oftenOff.problems(nodes, mono),
      ...platform.problems(),
    ];
    checks.knownCodes = [...new Set(problems.filter(({ scope }) => scope === 'mesh').map(({ code }) => code))];
    const report = {
      problems: [...problems, ...unexplained(obligations, problems)],
      witnessed: Object.fromEntries(witnessed.map((each) => [factOf(each), each.state ?? 'unknown'])),
      omitted: 0,
      wall: clock.rate === 1 ? wall : null,
      uptimeMs: mono - startedAt,
      meshUptimeMs: checks.meshUptimeMs,
      previousRun: run.previous,
      unreached: unreachedOf(nodes),
    };
    return { report, obligations };
  };
  const ownReport = (): HealthReport => examine().report;
  const verdict = (status: StatusView, maxAgeMs: number, absences?: Findings['absences']): Verdict => {
    const { report, obligations } = examine();
    return verdictOf(status, checks.current(report, maxAgeMs), systemClock.wall(), {
      ...findings(obligations),
      absences,
    });
  };
  const current: HealthInterface['current'] = () => {
    const { report, obligations } = examine();
    const answers = checks.current(report);
    return {
      checks: answers,
      problems: locateProblems(node.status(), answers, systemClock.wall(), findings(obligations)),
    };
  };
  const answer = async (maxAgeMs: number, absences?: Findings['absences']): Promise<StatusAnswer> => {
    const status = await withExplainedRequests(platform, node.status());
    return {
      ...status,
      raft: raftOf(status, { wall: systemClock.wall(), leftMs: node.leaseMs() }),
      sandbox: sandboxOf(platform.workloads.pluginSandbox()),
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
      ...verdict(status, maxAgeMs, absences),
    };
  };
  let checkedIndex: number | undefined;
  const checkedAnswer = async (skipRemote = false): Promise<StatusAnswer> => {
    // A change to the mesh may have ended a problem that an earlier answer reports.
    const index = node.ownStatus().mesh?.commitIndex;
    const maxAgeMs = index === checkedIndex || skipRemote ? FRESH_MS : 0;
    if (!skipRemote) checkedIndex = index;
    const refreshed = checks.refresh(
      () => maxAgeMs,
      (member) => !skipRemote || !isRemote(member),
    );
    const [absences] = await Promise.all([offline.read(), refreshed]);
    return answer(skipRemote ? VALID_MS : Infinity, absences);
  };
  const checkPublicAddresses = async (): Promise<readonly Finding[]> =>
    (await import('./doctor/public-probe.ts')).checkPublicAddresses(platform);
  return {
    provides: {
      ownReport,
      excused: () => expected.excused(),
      refresh: (maxAge) => checks.refresh(maxAge),
      current,
      obligations: async () => {
        await Promise.race([checks.refresh(() => VALID_MS / 2), systemClock.sleep(FIGURES_WAIT_MS, { ref: false })]);
        return verdict(node.status(), VALID_MS).obligations ?? [];
      },
      agreedWall: async () => {
        await checks.refresh(
          () => VALID_MS,
          (member) => !isRemote(member),
        );
        const answers = checks.current(ownReport());
        const readings = platform.members.list().flatMap((member) => {
          const check = answers.get(member.aid);
          return !member.self && check !== undefined && 'report' in check && check.report.wall !== null
            ? [{ node: member, wall: check.report.wall }]
            : [];
        });
        return agreedWall({ node: platform.members.self(), wall: clock.now().wall }, readings);
      },
    },
    overview: () => acceptedOverview(platform),
    inventory: (outlook) => [
      ...voteConsequences(platform.members.list(), outlook),
      ...outlook.outages.flatMap((outage) => relays.consequences(outage, outlook)),
    ],
    rpc: {
      'status.probe-public': async () => (await import('./doctor/public-probe.ts')).probePublicAddresses(platform),
      'status.own-consequences': ({ change, alsoOff }) => ownConsequences(platform, change, alsoOff),
      'status.report': ({ bytesMax, meshUptimeMs, knownCodes }, { from }) => {
        checks.noteMeshUptime(platform.members.find(from), meshUptimeMs);
        return fitted(ownReport(), bytesMax, knownCodes);
      },
    },
    api: {
      status: async (_, { principal }) => addressedTo(platform, principal, await answer(VALID_MS, offline.known)),
      'status.checked': async ({ skipRemote }, { principal }) =>
        addressedTo(platform, principal, await checkedAnswer(skipRemote)),
      'status.accept': async (input, { principal }) => {
        await checks.refresh(() => 0);
        return acceptRisks(
          platform,
          current().problems.map(({ problem }) => problem),
          input,
          principal,
        );
      },
      'status.allow-absence': (input, { principal }) => expected.set(input, principal),
      'status.absences': () => expected.listWithUpcoming(),
      'status.difference': ({ nodes, adopts }, { signal }) => differenceOf(platform, nodes, adopts, signal),
      'status.consequences': async ({ node: reference, change, alsoOff = [] }, { signal }) => {
        const edits = [
          ...alsoOff.map((other) => ({ node: other, change: 'stop' as const })),
          { node: reference, change },
        ];
        return (await differenceOf(platform, edits, true, signal)).consequences;
      },
      'status.public-addresses': checkPublicAddresses,
      'status.features': () => platform.featuresInUse(),
      'status.availability': async () =>
        (await platform.inventory([])).flatMap(({ availability }) => availability ?? []),
      'status.overview': () => platform.overview(),
      events: ({ limit }) => node.recentEvents(limit),
      'heal-report': async () => ({ report: await node.healReport() }),
      doctor: async ({ peers }) => {
        const { kind, reason } = platform.binding();
        const hardware = await platform.use('hardware').catch(() => undefined); // the verdict reports it
        const { runDoctor } = await import('./doctor/doctor.ts');
        const report = await runDoctor({
          selfName: settings.name,
          discovery: discovery?.presence.discovery,
          discoveryEnabled: settings.discovery,
          status: () => node.status(),
          verdict: checkedAnswer(),
          ping: (aid) => node.ping(aid),
          peers: [...settings.peers, ...peers],
          otherSites: { publicAddresses: settings.public_addresses, findings: checkPublicAddresses() },
          portDefault: settings.port,
          stateDirectory,
          board: hardware && { facts: hardware.facts, runDirectory: platform.runDirectory },
          binding: `identity ${node.ownStatus().self.fingerprint}, binding ${kind} (${reason}); profile: ${hardware?.watch.profileReason ?? 'unknown'}`,
        });
        return {
          ...report,
          findings: [
            ...report.findings,
            ...pairFindings(platform.members.list(), checks.current(ownReport(), VALID_MS)),
          ],
        };
      },
    },
    stop: () => {
      stopAnnouncing();
      return run.stop();
    },
  };
}
