import type { Platform, Service } from '#agent/platform/feature.ts';
import { fixedName } from '#agent/platform/contract/principal.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { digestOf } from './public/signed-change.ts';
import { absentBoards, findReflashed, findReflashedInMesh, mayBeRunning, settingsOf } from './boards.ts';
import type { SettingView } from './contract.ts';
import { errors } from './public/errors.ts';
import { entriesAt, latestVersion } from './history.ts';
import { HistoryStore } from './history-store.ts';
import { CONFIG_LIMITS } from './public/limits.ts';
import { configProblems } from './problems.ts';
import { catchUp } from '#agent/platform/remote/borrowed-keys.ts';
import { lendKeys } from './lend-keys.ts';
import { Reconciler } from './reconciler.ts';
import { conflictText, summarize, viewChange, viewSettings } from './views.ts';

const DEADLINE = { timeoutMs: CONFIG_LIMITS.answerMsMax };

/**
 * Starts the config feature. The catalog and the planner are imported lazily, because they bring a YAML parser that a
 * node that only follows changes does not need.
 */
export function start(platform: Platform): Service<'config'> {
  const { node, members, rpc, features, liveSettings } = platform;
  const store = new HistoryStore(platform.store);
  const reconciler = new Reconciler(platform, store);
  const reconcile = (): void => void reconciler.run();
  const stops: (() => void)[] = [];
  return {
    provides: {
      labelsOf: (aid) => {
        const own = entriesAt(store.local()).filter(
          ({ scope, key }) => scope === `node:${aid}` && key.startsWith('labels.'),
        );
        return new Map(own.map(({ key, value }) => [key.slice('labels.'.length), value]));
      },
    },
    api: {
      'config.get': async ({ key, node: named }) => {
        const setting =
          key === undefined ? undefined : await (await import('./public/catalog.ts')).findSetting(features, key);
        const nodes =
          named !== undefined ? [members.find(named)] : key === undefined ? [members.self()] : members.list();
        const { answers, silent } = await gather(nodes, async (aid) =>
          rpc.call(aid, 'config.describe', { key: setting?.key }, DEADLINE),
        );
        return {
          description: setting?.schema.description ?? null,
          nodes: answers.map(([name, settings]) => ({ node: name, settings })),
          unreachable: silent,
        };
      },
      'config.history': ({ version }) => {
        const history = store.local();
        return history.changes
          .filter((change) => change.version === (version ?? change.version))
          .map((change) => viewChange(history, change, members.list()))
          .reverse();
      },
      'config.change': async (request, { principal }) => {
        await store.sync();
        const history = store.local();
        const { nodeEditsOf, planChange } = await import('./plan.ts');
        const change = await planChange(platform, history, { ...request, by: fixedName(principal) ?? request.by });
        if (change === null) return { change, request: null };
        return {
          change: viewChange(history, change, members.list()),
          digest: digestOf(change),
          ...(request.dryRun && { nodes: await nodeEditsOf(platform, history, change) }),
          request: request.dryRun ? null : await store.propose(history, change, summarize(change, members.list())),
        };
      },
      'config.await': async ({ version }) => {
        const { answers, silent } = await gather(members.list(), async (aid) =>
          rpc.call(aid, 'config.sync', { version }, DEADLINE),
        );
        return {
          current: answers.map(([name]) => name),
          pending: silent,
          conflicts: answers.flatMap(([name, texts]) => texts.map((text) => `${name}: ${text}`)),
        };
      },
      'config.reflashed': async () =>
        Array.fromAsync(await findReflashedInMesh(platform), async (board) => {
          const { aid: formerAid, name, wasVoter = false, dataDisk } = board.former;
          const settings = settingsOf(board.former, entriesAt(store.local()));
          const former = { name, wasVoter, dataDisk, settings, mayBeRunning: await mayBeRunning(platform, board) };
          return { aid: board.member.aid, formerAid, former };
        }),
    },
    rpc: {
      'members.lend-keys': async ({ revision, ...request }, { from }) => {
        await catchUp(platform, revision);
        return { keys: await lendKeys(platform, from, request) };
      },
      'config.describe': ({ key }) => describe(platform, reconciler, key),
      'config.local': () => liveSettings.local,
      'config.sync': async ({ version }) => {
        const history = store.local();
        if (latestVersion(history) !== version || history.changes.at(-1)?.rollout !== undefined) await store.sync();
        await reconciler.run();
        if (reconciler.lastError !== '') throw new Fault(errors.configChangeConflicts, reconciler.lastError);
        return reconciler
          .resolutions()
          .flatMap((each) => (each.blocked?.version === version ? (conflictText(each, members.list()) ?? []) : []));
      },
      'config.absent-boards': () => absentBoards(platform),
      'config.former-identity': (_, { from }) =>
        findReflashed(platform).find(({ member }) => member.aid === from)?.former.aid ?? null,
      'config.dial-back': ({ port }, { from }) => node.canDial(from, port),
    },
    ready: () => {
      stops.push(
        platform.store.onChange('', reconcile),
        node.onEvent(({ code }) => {
          if (code.startsWith('LEFT')) setImmediate(reconcile);
        }),
      );
      reconcile();
    },
    problems: () => {
      const history = store.local();
      return configProblems(platform, history, reconciler.resolutions(history));
    },
    metrics: () => [
      {
        name: 'robonet_config_version',
        help: 'Latest configuration version known to this node.',
        type: 'gauge',
        value: latestVersion(store.local()),
      },
    ],
    stop: () => {
      for (const stop of stops) stop();
    },
  };
}

async function describe(
  { features, members, liveSettings }: Platform,
  reconciler: Reconciler,
  key: string | undefined,
): Promise<readonly SettingView[]> {
  const catalog = await (
    await import('./public/catalog.ts')
  ).loadCatalog(features.filter(({ name }) => key?.startsWith(`${name}.`) ?? true));
  const resolutions = reconciler.resolutions();
  const listed = catalog.filter(
    ({ name, entrySchema }) => entrySchema === null || !resolutions.some((each) => each.key.startsWith(`${name}.`)),
  );
  const defaults = Object.fromEntries(
    listed.map(({ name, schema }) => [name, name === 'name' ? liveSettings.base[name] : schema.parse(undefined)]),
  );
  const all = viewSettings(defaults, resolutions, members.list());
  if (key === undefined) return all;
  const matching = all.filter((setting) => `${setting.key}.`.startsWith(`${key}.`));
  return matching.length > 0 ? matching : viewSettings({ [key]: null }, [], []);
}

/**
 * Calls `ask` for all online nodes in parallel. Returns the responses in name order, and in `silent` the names of nodes
 * that are offline or failed.
 */
async function gather<Answer>(
  nodes: readonly NodeView[],
  ask: (aid: string) => Promise<Answer>,
): Promise<{ answers: [string, Answer][]; silent: string[] }> {
  const results = await Promise.all(
    nodes
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(async ({ aid, name, self, liveness }): Promise<[string, Answer] | string> => {
        try {
          return self || liveness === 'up' ? [name, await ask(aid)] : name;
        } catch (error) {
          if (isFault(error)) return name;
          throw error;
        }
      }),
  );
  return {
    answers: results.filter((result) => typeof result !== 'string'),
    silent: results.filter((result) => typeof result === 'string'),
  };
}
