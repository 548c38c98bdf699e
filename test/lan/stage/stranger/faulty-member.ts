/**
 * A whole agent that misbehaves on request, towards the members of its own test mesh. Arguments: its folder and its name.
 * Lines of standard input: `methods`, `chatter MESSAGES_IN_5_S`, `accuse NODE`, `stop`.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { features } from '#agent/features.ts';
import { sentinel } from '#agent/features/security/sentinel/feature.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { pack } from '#agent/platform/codec/payload.ts';
import { startAgent } from '#agent/runtime/runtime.ts';
import { Links } from '#mesh/node/links/links.ts';

const [folder = '', name = ''] = process.argv.slice(2);
const { node, host } = await startAgent({
  features,
  settings: { ...settingsSchema.parse({}), name, source: null },
  stateDirectory: join(folder, 'state'),
  runDirectory: folder,
  log: (level, text) => void process.stderr.write(`${level} ${text}\n`),
  fatal: (error) => {
    throw error;
  },
});
const { rpc, members } = host.platformFor(sentinel);
let timer: NodeJS.Timeout | undefined;

function repeat(everyMs: number, send: (aid: string) => readonly Promise<unknown>[]): void {
  timer = setInterval(
    () => void Promise.allSettled(members.online().flatMap(({ aid, self }) => (self ? [] : send(aid)))),
    everyMs,
  );
}

const behaviours: Readonly<Record<string, (argument: string) => void>> = {
  methods: () =>
    repeat(1_000, (aid) =>
      Array.from({ length: 30 }, (_, at) => node.request(aid, `guess.${String(at)}`, new Uint8Array(0), 5_000)),
    ),
  chatter: (count) => {
    // Pings that a user orders are never counted, so these are sent as the node's own probes.
    const { ping } = Links.prototype;
    Links.prototype.ping = function (session) {
      return ping.call(this, session, null);
    };
    repeat(5_000 / Number(count), (aid) => [node.ping(aid)]);
  },
  accuse: (victim) => {
    const target = members.find(victim).aid;
    const finding = { measure: 'malformed', rule: 'hard', usualMax: 10, seen: 99 };
    const report = node.monitor?.sign(
      pack({ target, incarnation: 1, release: 0, at: Date.now(), stage: 'disconnect', finding }),
    );
    repeat(5_000, (aid) => (report === undefined || aid === target ? [] : [rpc.call(aid, 'sentinel.report', report)]));
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [behaviour = '', argument = ''] = line.split(' ');
  clearInterval(timer);
  behaviours[behaviour]?.(argument);
}
