/** The dependencies between a workflow's steps. */
import { activityOf, ROLES, type Step, type Workflow } from './definition.ts';
import { conditionSource, referencesOf, splitTemplate } from './expressions.ts';
import { TEMPLATED } from './render.ts';

export type Path = (string | number)[];

export interface Vertex {
  readonly name: string;
  readonly step: Step;
  /** The steps that this step waits for: those in its `after`, and those whose values it uses. */
  readonly after: readonly string[];
  readonly depth: number;
}

/** Every text of a step that may hold expressions, by its path within the step. */
export function templatesOf(step: Step): readonly (readonly [Path, string])[] {
  const walk = (value: unknown, path: Path): (readonly [Path, string])[] => {
    if (typeof value === 'string') return [[path, value]];
    if (typeof value !== 'object' || value === null) return [];
    return Object.entries(value).flatMap(([key, item]) =>
      walk(item, [...path, Array.isArray(value) ? Number(key) : key]),
    );
  };
  return [
    ...walk(step.if, ['if']),
    ...walk(step.for_each, ['for_each']),
    ...ROLES.flatMap((role) =>
      TEMPLATED.flatMap((key) => walk(activityOf(step, role)?.[key], role === 'main' ? [key] : [role, key])),
    ),
  ];
}

export function expressionsIn([key]: Path, text: string): readonly string[] {
  return key === 'if' ? [conditionSource(text)] : splitTemplate(text).filter((_, index) => index % 2 === 1);
}

/** Returns the paths that the expressions in a step's text read. Throws if an expression is malformed. */
export function referencesIn(path: Path, text: string): readonly (readonly string[])[] {
  return expressionsIn(path, text).flatMap(referencesOf);
}

/**
 * Returns the names of the steps that a step waits for. References in its compensation add no dependency, because
 * compensations run after all steps.
 */
export function dependenciesOf(step: Step): readonly string[] {
  const used = templatesOf(step).flatMap(([path, text]) => (path[0] === 'compensate' ? [] : referencesIn(path, text)));
  return [
    ...new Set([
      ...(step.after ?? []),
      ...used.flatMap(([root, name]) => (root === 'steps' && name !== undefined ? [name] : [])),
    ]),
  ];
}

export function outputsUsedBy(step: Step): readonly string[] {
  const used = templatesOf(step).flatMap(([path, text]) => referencesIn(path, text));
  return [
    ...new Set(used.flatMap(([root, name = '', field]) => (root === 'steps' && field === 'output' ? [name] : []))),
  ];
}

export class CycleError extends Error {
  readonly steps: readonly string[];

  constructor(steps: readonly string[]) {
    super(`these steps wait for each other: ${steps.join(' → ')}`);
    this.steps = steps;
  }
}

const graphs = new WeakMap<Workflow, readonly Vertex[]>();

/**
 * Returns the steps sorted so that each follows its dependencies, otherwise in the order of the file. Throws
 * `CycleError` for a cycle.
 */
export function graphOf(workflow: Workflow): readonly Vertex[] {
  const known = graphs.get(workflow);
  if (known !== undefined) return known;
  const steps = new Map(Object.entries(workflow.steps));
  const sorted = new Map<string, Vertex>();
  const visit = (name: string, path: readonly string[]): number => {
    if (path.includes(name)) throw new CycleError([...path.slice(path.indexOf(name)), name]);
    const step = steps.get(name);
    if (step === undefined || sorted.has(name)) return sorted.get(name)?.depth ?? -1;
    const after = dependenciesOf(step);
    const depth = 1 + Math.max(-1, ...after.map((other) => visit(other, [...path, name])));
    sorted.set(name, { name, step, after, depth });
    return depth;
  };
  for (const name of steps.keys()) visit(name, []);
  graphs.set(workflow, [...sorted.values()]);
  return graphOf(workflow);
}
