/** The status feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { problemsOf } from './problems.ts';
import { raftOf, SANDBOX } from './self-report.ts';

export async function start(platform: Platform): Promise<Service<'status'>> {
  const { node, settings, stateDirectory } = platform;
  const { presence, pendingBoards } = await platform.use('discovery');
  const { watch, facts } = await platform.use('hardware');
  return {
    api: {
      status: () => {
        const status = node.status();
        const interfaces = presence.discovery.verdicts().map(({ name, used, text }) => ({ name, used, text }));
        return {
          ...status,
          raft: raftOf(status, { wall: Date.now(), leftMs: node.leaseMs() }),
          sandbox: SANDBOX,
          agent: {
            version: buildIdentity.version,
            build: buildIdentity.build,
            pid: process.pid,
            uptimeMs: Math.round(performance.now()),
            port: node.port,
            stateDirectory,
            configuration: settings.source,
            interfaces,
            rssBytes: process.memoryUsage.rss(),
          },
          pending: status.state === 'member' ? pendingBoards(status.requests) : [],
          problems: problemsOf(status, interfaces.filter(({ used }) => used).length, Date.now(), platform.problems()),
        };
      },
      'status.overview': () => platform.overview(),
      events: ({ limit }) => node.recentEvents(limit),
      'heal-report': async () => ({ report: await node.healReport() }),
      doctor: async ({ peers }) => {
        const { kind, reason } = platform.binding();
        return (await import('./doctor/doctor.ts')).runDoctor({
          selfName: settings.name,
          discovery: presence.discovery,
          discoveryEnabled: settings.discovery,
          status: () => node.status(),
          ping: (aid) => node.ping(aid),
          peers: [...settings.peers, ...peers],
          portDefault: settings.port,
          stateDirectory,
          board: { facts, runDirectory: platform.runDirectory },
          binding: `identity ${node.status().self.fingerprint}, binding ${kind} (${reason}); profile: ${watch.profileReason}`,
        });
      },
    },
  };
}
