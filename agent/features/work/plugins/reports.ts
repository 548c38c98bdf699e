/** The state of plugins: on this node, gathered from all nodes, and as problems and metrics. */
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform, Problem, Sample } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import { isFault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { LogLine, NodeReport, PluginView } from './model/schemas.ts';
import { ratingOf } from './model/rating.ts';
import type { Installation, Records } from './storage/records.ts';
import { noBehaviour } from './runtime/activity.ts';
import type { LocalPlugins } from './runtime/local-plugins.ts';

const REPORT_MS_MAX = 5 * SECOND;
const REASON_CHARACTERS_MAX = 200;

export class Reports {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #local: LocalPlugins;
  readonly #recordedSuspensions = new Set<number>();

  constructor(platform: Platform, records: Records, local: LocalPlugins) {
    this.#platform = platform;
    this.#records = records;
    this.#local = local;
  }

  own(name: string, revision: number): NodeReport | null {
    const supervisor = this.#local.supervisors.get(name);
    if (supervisor === undefined) return null;
    const { state, detail, active, entry, activity } = supervisor;
    return {
      state,
      detail,
      version: active?.release.manifest.version ?? null,
      isCurrent: entry.revision >= revision,
      behaviour: activity.behaviour,
    };
  }

  list(name: string | undefined): Promise<PluginView[]> {
    return Promise.all(
      (name === undefined ? this.#records.all() : [this.#records.find(name)]).map((entry) => this.#view(entry)),
    );
  }

  async *logs(
    { name, on, lines, follow }: ParsedInputOf<Api['plugins.logs']>,
    signal: AbortSignal,
  ): AsyncGenerator<OutputOf<Api['plugins.logs']>> {
    const named = on.map((each) => this.#platform.members.find(each));
    const seen = new Map<string, LogLine>();
    for (let count = lines; !signal.aborted; count = Infinity) {
      const nodes = named.length > 0 ? named : this.#nodesOf(this.#records.find(name).value);
      const fresh = await Promise.all(
        nodes.map(async ({ aid, name: node }) => {
          const all = await this.#tail(aid, name, signal);
          const last = seen.get(aid);
          const newest = all.at(-1);
          if (newest !== undefined) seen.set(aid, newest);
          // Sequence numbers start again when the agent restarts.
          const unseen = all.filter(
            ({ at, sequence }) => last === undefined || sequence > last.sequence || at > last.at,
          );
          return unseen.slice(Math.max(0, unseen.length - count)).map((line) => ({ ...line, node }));
        }),
      );
      yield* fresh.flat().sort((a, b) => a.at - b.at);
      if (!follow) return;
      await systemClock.sleep(SECOND, { signal }).catch(() => undefined);
    }
  }

  problems(): readonly Problem[] {
    const warning = (code: string, text: string, advice: Advice): Problem => ({
      code,
      severity: 'warning',
      text,
      ...advice,
    });
    const resume = (name: string): Remedy => remedy('repairs', `plugin resume ${name}`, ['plugins.resume', { name }]);
    const show = (name: string): Advice =>
      advise`See ${remedy('reads', `plugin show ${name}`, ['plugins.list', { name }])}.`;
    const disabled = this.#records.all().flatMap((entry) => {
      const reason = this.#records.whyDisabled(entry);
      return reason === undefined
        ? []
        : [warning('PLUGIN_DISABLED', `plugin ${entry.key} is disabled: ${reason}`, advise`Run ${resume(entry.key)}.`)];
    });
    const local = [...this.#local.supervisors].flatMap(([name, { state, detail, activity }]) => {
      if (state === 'refused')
        return [warning('PLUGIN_REFUSED', `plugin ${name} is refused: ${detail ?? ''}`, show(name))];
      const [attempt] = activity.behaviour.denied;
      return state === 'running' && attempt !== undefined
        ? [warning('PLUGIN_DENIED', `plugin ${name} tried to ${attempt}`, show(name))]
        : [];
    });
    const unmeasured = [...this.#local.supervisors].flatMap(([name, { active }]) => {
      if (active?.missingMetrics === undefined) return [];
      const text = `plugin ${name} gives no reading, so alert rules on it cannot fire: ${printable(active.missingMetrics).slice(0, REASON_CHARACTERS_MAX)}`;
      const logs = remedy('reads', `plugin logs ${name}`, ['plugins.logs', { name }], { role: 'user' });
      return warning('PLUGIN_METRIC_MISSING', text, advise`Read ${logs}.`);
    });
    const suspended = this.#suspensions().map(({ text }) =>
      warning(
        'PLUGIN_SUSPENDED',
        text,
        advise`Check that node's disk. Then ${resume(/ of (\S+) \S+, installed at/.exec(text)?.[1] ?? 'NAME')} fetches a new copy.`,
      ),
    );
    return [
      ...[...disabled, ...suspended].map((problem): Problem => ({ ...problem, scope: 'mesh' })),
      ...local,
      ...unmeasured,
    ];
  }

  recordSuspensions(): void {
    for (const { text, revision } of this.#suspensions()) {
      if (!this.#recordedSuspensions.has(revision))
        this.#platform.node.record({ code: 'PLUGIN_SUSPENDED', severity: 'warning', text });
      this.#recordedSuspensions.add(revision);
    }
  }

  metrics(): readonly Sample[] {
    return [...this.#local.supervisors].flatMap(([plugin, { active, activity }]): Sample[] => {
      const { calls, failures, crashes } = activity.behaviour;
      const counter = (what: string, help: string, value: number): Sample => ({
        name: `robonet_plugins_${what}_total`,
        help,
        type: 'counter',
        value,
        labels: { plugin },
      });
      return [
        {
          name: 'robonet_plugins_up',
          help: 'Whether the plugin is running on this node.',
          type: 'gauge',
          value: Number(active !== undefined),
          labels: { plugin },
        },
        counter('calls', "Calls to the plugin's skills and queries.", calls),
        counter('failures', 'Calls to the plugin that failed.', failures),
        counter('crashes', 'Crashes of the plugin.', crashes),
        ...(active?.samples ?? []),
      ];
    });
  }

  #suspensions(): readonly { text: string; revision: number }[] {
    return this.#records.suspensions.local.list('').entries.flatMap(({ key, value, revision }) => {
      const node = this.#platform.members.list().find(({ aid }) => key === `${aid}/suspended`);
      return node === undefined ? [] : [{ text: `plugins on ${node.name} are suspended: ${value}`, revision }];
    });
  }

  #nodesOf({ nodes }: Installation): readonly NodeView[] {
    const members = this.#platform.members.list().filter(({ aid }) => nodes.includes(aid));
    return members.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async #view(entry: Entry<Installation>): Promise<PluginView> {
    const [release, ...older] = entry.value.releases;
    const nodes = await Promise.all(
      this.#nodesOf(entry.value).map(async (node) => ({ ...(await this.#reportOf(node, entry)), node: node.name })),
    );
    const observed = nodes.map(({ behaviour }) => behaviour);
    return {
      ...release,
      previous: older.map(({ manifest }) => manifest.version),
      nodes,
      rating: ratingOf(release, observed),
    };
  }

  async #reportOf(
    { aid, self, liveness }: NodeView,
    { key: name, revision }: Entry<Installation>,
  ): Promise<NodeReport> {
    const unknown = { detail: null, version: null, isCurrent: false, behaviour: noBehaviour() };
    if (!self && liveness !== 'up') return { ...unknown, state: 'unreachable' };
    try {
      return (
        (await this.#platform.rpc.call(aid, 'plugins.report', { name, revision }, { timeoutMs: REPORT_MS_MAX })) ?? {
          ...unknown,
          state: 'starting',
        }
      );
    } catch (error) {
      if (!isFault(error)) throw error;
      return { ...unknown, state: 'unreachable', detail: error.message };
    }
  }

  async #tail(aid: string, name: string, signal: AbortSignal): Promise<readonly LogLine[]> {
    try {
      for await (const lines of this.#platform.streams.open(aid, 'plugins.tail', { name }, { signal })) return lines;
    } catch (error) {
      if (!isFault(error)) throw error;
    }
    return [];
  }
}
