/**
 * Finds the needs of a workflow that this mesh cannot meet. A node that is only offline is not reported, because steps
 * wait for it.
 */
import { graphFault } from './public/plans/type-check.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { activitiesOf, suggest } from './public/check.ts';
import type { WorkflowProblem } from './public/schemas.ts';
import { type Activity, listOf, type Workflow } from './public/definition.ts';
import { hasTemplate } from './public/expressions.ts';
import { planOfQuery } from './public/from-plan.ts';
import { referencesIn, templatesOf } from './public/graph.ts';
import { renderActivity } from './public/render.ts';
import { callable, declared, needsAdmin } from './methods.ts';
import { installedVerbs } from './run-query.ts';
import { selectedBy, siteOf } from './public/selection.ts';

type Inputs = Readonly<Record<string, string>>;

export async function checkAgainstMesh(
  { node, features, api }: Platform,
  workflow: Workflow,
  inputs: Inputs,
): Promise<readonly WorkflowProblem[]> {
  const problems: WorkflowProblem[] = [];
  const status = node.status();
  for (const [path, written] of activitiesOf(workflow)) {
    const activity = withInputs(written, inputs);
    const check = async (key: keyof Activity, test: () => unknown): Promise<boolean> => {
      try {
        if (activity[key] !== undefined && !hasTemplate(activity[key])) await test();
        return true;
      } catch (error) {
        problems.push({ path: [...path, key], text: messageOf(error) });
        return false;
      }
    };
    const { call, operation, skill, pool } = activity;
    const literal = (texts: Activity['on']): string[] => listOf(texts).filter((text) => !hasTemplate(text));
    const selection = { on: hasTemplate(activity.on) ? [] : literal(activity.on), needs: literal(activity.needs) };
    if (
      siteOf(node, activity) === undefined &&
      (await check('on', () => selectedBy(status, { on: selection.on }))) &&
      (await check('needs', () => selectedBy(status, selection)))
    )
      await check('skill', () => selectedBy(status, { ...selection, skill }));
    for (const other of ['except', 'without', 'any_of'] as const)
      await check(other, () => selectedBy(status, { [other]: activity[other] }));
    await check('pool', async () => validate((await declared(features, 'api', 'pools.cancel')).input, { pool }));
    await check('query', async () => {
      const plan = planOfQuery(activity);
      const fault = activity.query?.ask === undefined ? undefined : graphFault(plan, await installedVerbs(api, plan));
      if (fault !== undefined) throw new Error(fault);
    });
    await check('secrets', async () => {
      const known = (await api.call('secrets.list', {})).map(({ name }) => name);
      const unknown = Object.values(activity.secrets ?? {}).find((name) => !known.includes(name));
      if (unknown !== undefined) throw new Error(`there is no secret '${unknown}'${suggest(unknown, known)}`);
    });
    const key = call === undefined ? 'operation' : 'call';
    await check(key, async () => {
      const { input } = await (call === undefined
        ? declared(features, 'highRiskCommands', operation ?? '')
        : callable(features, call));
      if (!hasTemplate(activity.with)) validate(input, activity.with ?? {});
      if (call !== undefined && (activity.on ?? activity.needs) !== undefined && (await needsAdmin(features, activity)))
        throw new Error(
          `${call} needs an admin, so it runs on the node that the workflow was submitted to; remove \`on\` and \`needs\``,
        );
    });
  }
  for (const [index, { alert = 'any' }] of (workflow.triggers ?? []).entries()) {
    if (alert === 'any') continue;
    const rules = (await api.call('alerts.rules', {})).rules.map(({ name }) => name);
    if (!rules.includes(alert))
      problems.push({
        path: ['triggers', index, 'alert'],
        text: `there is no alert rule '${alert}'${suggest(alert, rules)}`,
      });
  }
  return problems;
}

/** Returns the activity with the templates rendered in those keys that depend only on known inputs. */
function withInputs(activity: Activity, inputs: Inputs): Activity {
  const known = (['on', 'needs', 'skill', 'pool', 'with'] as const).map((key): Activity => {
    if (!hasTemplate(activity[key])) return {};
    const part: Activity = { [key]: activity[key] };
    const references = templatesOf(part).flatMap(([path, text]) => referencesIn(path, text));
    try {
      return references.every(([root, name = '']) => root === 'inputs' && Object.hasOwn(inputs, name))
        ? renderActivity(part, { inputs, rules: 2 })
        : {};
    } catch {
      // The step fails with this error if it is reached.
      return {};
    }
  });
  return Object.assign({}, activity, ...known) as Activity;
}
