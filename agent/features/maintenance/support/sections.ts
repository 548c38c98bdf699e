/** What a bundle holds. Each section names its fields, so that a new field of another feature never enters it. */
import { maskCredentials } from '#agent/features/monitoring/logs/public/credentials.ts';
import type { Line } from '#agent/features/monitoring/logs/public/line.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Section } from './contract.ts';
import { SUPPORT_LIMITS as LIMITS } from './limits.ts';
import { DIAGNOSTICS, TOPICS } from './port.ts';

type Lines = readonly string[];

/**
 * Collects one section, or its error, with secrets masked. Masks before it cuts the text, because a part of a secret
 * would not be recognized.
 */
export async function section({ redactor }: Platform, title: string, read: () => Promise<Lines>): Promise<Section> {
  const masked = (text: string): string => maskCredentials(redactor.mask(text)).slice(-LIMITS.sectionCharactersMax);
  try {
    return { title, text: masked((await read()).join('\n')), isMissing: false };
  } catch (error) {
    return { title, text: masked(messageOf(error)), isMissing: true };
  }
}

export async function* meshSections(platform: Platform): AsyncGenerator<Section> {
  const { api } = platform;
  yield await section(platform, 'mesh', async () => {
    const { self, nodes, problems, agent } = await api.call('status.checked', {});
    return [
      `collected on ${self.name} at ${timeOf(platform.clock.now().wall)}, by roboNet ${agent.version} (${agent.build})`,
      ...nodes.map(({ name, liveness, link, voter, leader, lastSeen, rttMs, capabilities }) =>
        JSON.stringify({ name, liveness, link, voter, leader, lastSeen, rttMs, model: capabilities?.model }),
      ),
      ...problems.map(({ severity, code, node, text }) => `${severity} ${code} ${node ?? ''}: ${text}`),
    ];
  });
  yield await section(platform, 'operations', async () =>
    (await api.call('operations.list', {})).map(
      ({ startedAt, title, state, activity }) => `${timeOf(startedAt)} ${title}: ${state} ${activity}`,
    ),
  );
  // The timeline has the last events of an offline node, from that node's peers.
  yield await section(platform, 'timeline', async () =>
    (await api.call('logs.timeline', { limit: LIMITS.linesMax })).lines.map(logLine),
  );
}

/** Yields this node's sections. Each node masks its own sections, because only that node has its secrets. */
export async function* ownSections(platform: Platform): AsyncGenerator<Section> {
  const { api, machine, members } = platform;
  await platform.use('secrets');
  yield await section(platform, 'agent', async () => {
    const { version, build, uptimeMs, rssBytes } = (await api.call('status', {})).agent;
    const features = await api.call('status.features', {});
    return [JSON.stringify({ version, build, uptimeMs, rssBytes, features })];
  });
  yield await section(platform, 'doctor', async () =>
    (await api.call('doctor', {})).findings.map(
      ({ level, check, subject, text }) => `${level} ${check} ${subject}: ${text}`,
    ),
  );
  yield await section(platform, 'log', async () =>
    (await api.call('logs.search', { nodes: [members.self().aid], limit: LIMITS.linesMax })).lines.map(logLine),
  );
  for (const topic of TOPICS)
    yield await section(platform, topic, async () => [await machine.use(DIAGNOSTICS).describe(topic)]);
}

const timeOf = (at: number): string => new Date(at).toISOString();

const logLine = ({ at, node, level, code, text }: Line): string =>
  [timeOf(at), node, level, code ?? '-', text].join(' ');
