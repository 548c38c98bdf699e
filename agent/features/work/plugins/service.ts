import type { Question } from '#agent/features/work/queries/public/question.ts';
import { dependsOn } from '#agent/platform/authority/dependants.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errors } from './model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from './model/limits.ts';
import { PackageCache } from './storage/package-cache.ts';
import { admit } from './package/admission.ts';
import type { Manifest } from './model/manifest.ts';
import { encodePackage } from './package/package.ts';
import { Records } from './storage/records.ts';
import { Registry } from './registry.ts';
import { Reports } from './reports.ts';
import { Launcher } from './runtime/launcher.ts';
import { LocalPlugins } from './runtime/local-plugins.ts';
import { metricNamesOf } from './runtime/rows.ts';
import type { Parts } from './runtime/supervisor.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

export async function start(platform: Platform): Promise<Service<'plugins'>> {
  const { store, config, rpc, streams } = platform;
  const records = new Records(platform);
  const cache = new PackageCache(platform);
  const parts: Parts = { platform, records, cache, launcher: new Launcher(platform) };
  const registry = new Registry(platform, records, cache);
  const local = new LocalPlugins(parts);
  const reports = new Reports(platform, records, local);
  const manifests = (): Manifest[] => records.all().map(({ value }) => value.releases[0].manifest);
  (await platform.use('tasks')).provideSkills((order) => local.startSkill(order));
  (await platform.use('queries')).extend({
    questions: () => manifests().flatMap(questionsOf),
    ask: async (name, aid, deadlineMs) => {
      for await (const rows of streams.open(
        aid,
        'plugins.query',
        { name },
        { signal: AbortSignal.timeout(deadlineMs + LIMITS.checkMs) },
      ))
        return rows;
      return [];
    },
  });
  const subscriptions = [
    ...['trusted/', 'approved/', 'disabled/'].map((prefix) => store.onChange(prefix, local.sync)),
    store.onChange('nodes/', () => reports.recordSuspensions()),
    config.onChange(local.sync),
  ];
  return {
    inventory: (outlook) =>
      dependantItems(outlook, (holder) =>
        records
          .all()
          .filter(({ value }) => dependsOn(value.installer, holder))
          .map(({ key }) => ({ what: `plugin ${key}`, ends: true, next: `robonet plugin resume ${key}` })),
      ),
    api: {
      'plugins.list': ({ name }) => reports.list(name),
      'plugins.manifests': manifests,
      'plugins.metrics': () => manifests().flatMap(metricNamesOf),
      'plugins.stage': (input, { body }) => registry.stage(input, body),
      'plugins.install': (input, { principal }) => registry.install(input, principal),
      'plugins.rollback': (input, { principal }) => registry.rollback(input, principal),
      'plugins.resume': (input, { principal }) => registry.resume(input, principal),
      'plugins.remove': (input, { principal }) => registry.remove(input, principal),
      'plugins.logs': (input, { signal }) => reports.logs(input, signal),
      'plugins.authors': () => records.authors(),
      'plugins.set-author': (input) => registry.setAuthor(input),
      'plugins.allow-script': ({ node, script }) => rpc.call(node, 'plugins.expect-script', script),
    },
    rpc: {
      'plugins.check': ({ digest }, { from }) => check(parts, digest, from),
      'plugins.report': ({ name, revision }) => reports.own(name, revision),
      'plugins.expect-script': (script, { from }) => {
        local.scripts.allow(script, from);
        return null;
      },
    },
    streams: {
      async *'plugins.package'({ digest }) {
        const found = cache.load(digest);
        if (typeof found === 'string')
          throw new Fault(errors.pluginNotInstalled, `the package is ${found} on this node`);
        yield await Promise.resolve(encodePackage(found));
      },
      async *'plugins.query'({ name }) {
        yield await local.query(name);
      },
      async *'plugins.tail'({ name }) {
        yield await Promise.resolve(local.supervisors.get(name)?.activity.lines ?? []);
      },
    },
    highRiskCommands: {
      'plugins.run-script': (script, { from }) => {
        local.scripts.allow(script, from);
        return 'allowed for one run';
      },
    },
    ready: local.sync,
    problems: () => reports.problems(),
    metrics: () => reports.metrics(),
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      await local.close();
    },
  };
}

async function check(
  { platform, records, cache, launcher }: Parts,
  digest: string | undefined,
  from: string,
): Promise<null> {
  try {
    if (digest !== undefined) admit(await cache.obtain(digest, [from]), await records.authors(), systemClock.wall());
    launcher.check();
    return null;
  } catch (error) {
    if (isFault(error) && digest !== undefined) {
      const text = `refused a plugin from ${platform.members.find(from).name}: ${error.message}`;
      platform.node.record({ code: 'PLUGIN_REFUSED', severity: 'warning', text, data: { digest, by: from } });
    }
    throw error;
  }
}

function questionsOf({ name: plugin, queries }: Manifest): readonly Question[] {
  return Object.entries(queries).map(([name, { summary, columns, nouns }]) => {
    const measure = Object.keys(columns).find((column) => columns[column] !== 'text');
    const subject = Object.keys(columns).find((column) => columns[column] === 'text');
    return {
      name,
      summary,
      needs: `the plugin ${plugin}`,
      columns: Object.entries(columns).map(([column, unit]) => ({
        name: column,
        unit,
        text: column,
        ...(column === subject ? { isSubject: true } : {}),
      })),
      speech: { nouns: [name, ...nouns], ...(measure === undefined ? {} : { measure }) },
      isPrivate: false,
      tookMsMax: LIMITS.queryMsMax,
    };
  });
}
