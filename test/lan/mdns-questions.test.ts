/** Many agents on one link do not all ask what one has asked: real multicast, on the loopback of the lab's namespace. */
import { Resolver } from 'node:dns/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { readInterfaceFacts } from '#provisioner/network/interface-facts.ts';
import { judgeInterfaces } from '#provisioner/network/interfaces.ts';
import { MdnsBrowser } from '#provisioner/discover/mdns/browser.ts';
import { CROWD_SERVICES_MIN, REQUERY_MS_MIN } from '#provisioner/discover/mdns/limits.ts';

const SOON = { timeout: 10_000 };

/** A browser that has heard its own first question, and counts all that are asked for its type. */
async function browse(
  type: string,
  missesNobody: boolean,
): Promise<{ readonly browser: MdnsBrowser; heard(): number }> {
  let heard = 0;
  const browser = new MdnsBrowser({
    types: [type],
    missesNobody: () => missesNobody,
    onSeen: () => undefined,
    onProblem: () => undefined,
    onQuestions: (questions) => {
      heard += questions.filter(({ name }) => name === `${type}.local`).length;
    },
  });
  onTestFinished(() => browser.close());
  const loopback = readInterfaceFacts().filter(({ name }) => name === 'lo');
  await browser.useInterfaces(judgeInterfaces(loopback, []).map((verdict) => ({ ...verdict, used: true })));
  await expect.poll(() => heard, SOON).toBeGreaterThan(0);
  return { browser, heard: () => heard };
}

test('repeats a query only while a member is missing, and not if another node has just sent the same query', async () => {
  const [seeking, content] = await Promise.all([browse('_seeking._tcp', false), browse('_content._tcp', true)]);
  await expect.poll(() => seeking.heard(), SOON).toBeGreaterThan(2);
  expect(content.heard()).toBe(1);
  const since = performance.now();
  await browse('_content._tcp', true);
  await expect.poll(() => content.heard(), SOON).toBe(2);
  // Its own question is older than this, the other one's is not.
  content.browser.askUnlessAsked(performance.now() - since + REQUERY_MS_MIN);
  await sleep(200);
  expect(content.heard()).toBe(2);
});

test('on a crowded link a browser repeats no recent question, unless it probes the network', async () => {
  const type = '_crowded._tcp';
  const hosts = await Promise.all(Array.from({ length: CROWD_SERVICES_MIN + 1 }, () => browse(type, true)));
  const seeking = await browse(type, false);
  for (const [index, { browser }] of hosts.entries())
    browser.advertise({ instance: `pi${index}`, type, host: `pi${index}.local`, port: 7_411, txt: new Map() });
  await expect.poll(() => seeking.browser.services().length, SOON).toBe(hosts.length);
  await sleep(200);
  const before = seeking.heard();

  seeking.browser.refresh();
  await sleep(2 * REQUERY_MS_MIN);
  expect(seeking.heard()).toBe(before);
  seeking.browser.askNow();
  await expect.poll(() => seeking.heard(), SOON).toBe(before + 1);
});

test('an ordinary DNS client gets a unicast reply with a short TTL', async () => {
  const { browser } = await browse('_legacy._tcp', true);
  browser.advertise({
    instance: 'pi',
    type: '_legacy._tcp',
    host: 'legacy.local',
    port: 7_411,
    txt: new Map([['v', '1']]),
  });
  const resolver = new Resolver();
  resolver.setServers(['127.0.0.1:5353']);
  expect(await resolver.resolve4('legacy.local', { ttl: true })).toMatchObject([{ address: '127.0.0.1', ttl: 10 }]);
});
