/** Conditions and `${{ … }}` templates. jsep parses them; only the forms below are evaluated, so a value can never run code. */
import jsep, { type CoreExpression, type Expression } from 'jsep';
import { isEqual, isTrue, order, parseJson, type Rules, show, toInteger, toList, toPlain, toText } from './values.ts';

// Step names may contain hyphens, and there is no arithmetic.
jsep.addIdentifierChar('-');
jsep.hooks.add('gobble-token', function negativeNumber(token) {
  const [raw] = /^-\d+(\.\d+)?/.exec(this.expr.slice(this.index)) ?? [];
  if (raw === undefined) return;
  this.index += raw.length;
  token.node = { type: 'Literal', value: Number(raw), raw };
});

/**
 * The values that an expression can read, by name. `rules` selects the version of the expression rules, and is 1 if
 * absent.
 */
export type Scope = Readonly<Record<string, unknown>> & { readonly rules?: Rules | undefined };

const TEMPLATE = /\$\{\{(.*?)\}\}/gs;
const LENGTH_MAX = 1_000;

const FUNCTIONS = new Map<string, (values: readonly unknown[], rules: Rules) => unknown>([
  ['contains', ([whole, part], rules) => contains(whole, part, rules)],
  ['length', ([list], rules) => toList(list, rules).length],
  ['join', ([list, separator = ' '], rules) => toList(list, rules).map(toText).join(toText(separator))],
  ['concat', (values) => values.map(toText).join('')],
  ['integer', ([value]) => toInteger(value)],
]);

const COMPARISONS = new Map<string, (left: unknown, right: unknown, rules: Rules) => boolean>([
  ['==', isEqual],
  ['!=', (...sides) => !isEqual(...sides)],
  ['<', (...sides) => order(...sides) < 0],
  ['<=', (...sides) => order(...sides) <= 0],
  ['>', (...sides) => order(...sides) > 0],
  ['>=', (...sides) => order(...sides) >= 0],
]);

const FUNCTION_ADVICE = new Map([
  ['always', 'remove it, and write `when: always`'],
  ['failure', 'remove it, and write `when: failure`'],
  ['success', 'remove it; a step runs only after success unless `when` says otherwise'],
  ['fromJSON', 'remove it; .field and `for_each` read JSON by themselves'],
  ['toJSON', 'remove it; lists and objects are written as JSON'],
]);

export function hasTemplate(value: unknown): boolean {
  return value !== undefined && JSON.stringify(value).includes('${{');
}

/**
 * Splits text at its `${{ … }}` templates. The result has literal text at even positions, and the source of expressions
 * at odd positions.
 */
export function splitTemplate(text: string): readonly string[] {
  const parts = text.split(TEMPLATE);
  if (parts.some((part, index) => index % 2 === 0 && part.includes('${{')))
    throw new Error('${{ is not closed with }}');
  return parts;
}

/**
 * Converts a condition, written with or without `${{ }}`, into the source of one expression. A template within quotes
 * inserts its value into that text.
 */
export function conditionSource(text: string): string {
  const parts = splitTemplate(text);
  let index = -1;
  const next = (): string => {
    index += 2;
    return `(${parts[index] ?? ''})`;
  };
  return parts
    .filter((_, at) => at % 2 === 0)
    .join('\0')
    .replaceAll(/(['"])(?:\\.|(?!\1)[^\\])*\1|\0/gs, (found, quote?: string) => {
      if (quote === undefined) return next();
      return found.includes('\0') ? `concat(${found.replaceAll('\0', () => `${quote}, ${next()}, ${quote}`)})` : found;
    });
}

/** The paths that an expression reads, such as ['steps', 'build', 'output']. Throws if it is malformed. */
export function referencesOf(source: string): readonly (readonly string[])[] {
  const visit = (expression: Expression): string[][] => {
    const node = expression as CoreExpression;
    if (node.type === 'Literal') return [];
    if (node.type === 'Identifier') return [[node.name]];
    if (node.type === 'UnaryExpression' && node.operator === '!') return visit(node.argument);
    if (node.type === 'BinaryExpression' && (COMPARISONS.has(node.operator) || ['&&', '||'].includes(node.operator)))
      return [...visit(node.left), ...visit(node.right)];
    if (node.type === 'CallExpression' && FUNCTIONS.has(String(node.callee['name'])))
      return node.arguments.flatMap(visit);
    const advice = node.type === 'CallExpression' ? FUNCTION_ADVICE.get(String(node.callee['name'])) : undefined;
    if (advice !== undefined) throw new Error(`cannot read "${source.trim()}": there is no such function; ${advice}`);
    if (node.type !== 'MemberExpression')
      throw new Error(
        `cannot read "${source.trim()}"; use values, 'quoted text', == != < <= > >= && || !, contains(), length() and join()`,
      );
    const [path = [], ...others] = visit(node.object);
    if (node.computed && node.property.type !== 'Literal') return [[...path, '*'], ...others, ...visit(node.property)];
    return [[...path, String(node.property[node.computed ? 'value' : 'name'])], ...others];
  };
  return visit(parse(source)).filter((path) => path.length > 0);
}

interface TextTest {
  readonly path: readonly string[];
  readonly text: string;
  /** True if the expression holds when the value equals the text; false if it holds when they differ. */
  readonly wantsEqual: boolean;
}

/**
 * Returns each comparison of one value with quoted text in an expression. The expression must be one that
 * `referencesOf` accepts.
 */
export function textTestsOf(source: string): readonly TextTest[] {
  const visit = (expression: Expression, isNegated: boolean): TextTest[] => {
    const node = expression as CoreExpression;
    if (node.type === 'UnaryExpression') return visit(node.argument, !isNegated);
    if (node.type !== 'BinaryExpression') return [];
    const sides = [node.left, node.right];
    if (node.operator !== '==' && node.operator !== '!=') return sides.flatMap((side) => visit(side, isNegated));
    const path = sides.map(pathOf).find((found) => found !== undefined);
    const text = sides.find(({ type }) => type === 'Literal')?.['value'];
    return path === undefined || typeof text !== 'string'
      ? []
      : [{ path, text, wantsEqual: (node.operator === '==') !== isNegated }];
  };
  return visit(parse(source), false);
}

/**
 * Returns the path that an expression such as `a.b` reads, also if a condition writes it as `'${{ a.b }}'`. Returns
 * undefined for any other expression.
 */
function pathOf(expression: Expression): readonly string[] | undefined {
  const node = expression as CoreExpression;
  if (node.type === 'Identifier') return [node.name];
  if (node.type === 'MemberExpression')
    return [...(pathOf(node.object) ?? ['']), String(node.property[node.computed ? 'value' : 'name'])];
  const [only, ...others] =
    node.type === 'CallExpression' && node.callee['name'] === 'concat'
      ? node.arguments.filter((part) => part['value'] !== '')
      : [];
  return only === undefined || others.length > 0 ? undefined : pathOf(only);
}

/** The value of an expression that `referencesOf` accepts. */
export function evaluate(source: string, scope: Scope): unknown {
  return valueOf(parse(source), scope, 'value');
}

export function holds(condition: string, scope: Scope): boolean {
  return isTrue(valueOf(parse(conditionSource(condition)), scope, 'test'), scope.rules ?? 1);
}

/**
 * Fills in the templates of a text. If the text is one template and nothing else, the result keeps the type of its
 * value.
 */
export function render(text: string, scope: Scope): unknown {
  const parts = splitTemplate(text);
  if (parts.length === 3 && parts[0] === '' && parts[2] === '') return evaluate(parts[1] ?? '', scope);
  return parts.map((part, index) => (index % 2 === 0 ? part : toText(evaluate(part, scope)))).join('');
}

export function renderDeep(value: unknown, scope: Scope, convert: (value: unknown) => unknown = toPlain): unknown {
  if (typeof value === 'string') return convert(render(value, scope));
  if (Array.isArray(value)) return value.map((item) => renderDeep(item, scope, convert));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, renderDeep(item, scope, convert)]));
}

/**
 * Evaluates a parsed expression. A missing field is null where `use` is `test` or `optional`; under rules 2 it is an
 * error where `use` is `value`.
 */
function valueOf(expression: Expression, scope: Scope, use: 'value' | 'optional' | 'test'): unknown {
  const node = expression as CoreExpression;
  const { rules = 1 } = scope;
  const passes = (operand: Expression): boolean => isTrue(valueOf(operand, scope, 'test'), rules);
  if (node.type === 'Literal') return node.value;
  if (node.type === 'Identifier') return member(scope, node.name, rules, false);
  if (node.type === 'MemberExpression') {
    const key = toText(node.computed ? valueOf(node.property, scope, use) : node.property['name']);
    // A missing field of `trigger` is no error, because a manual run has no details of a trigger.
    return member(
      valueOf(node.object, scope, use),
      key,
      rules,
      rules === 2 && use === 'value' && node.object['name'] !== 'trigger',
    );
  }
  if (node.type === 'UnaryExpression') return !passes(node.argument);
  if (node.type === 'CallExpression') {
    const values = node.arguments.map((argument) => valueOf(argument, scope, use === 'value' ? use : 'optional'));
    return FUNCTIONS.get(String(node.callee['name']))?.(values, rules);
  }
  if (node.type !== 'BinaryExpression') return null;
  if (node.operator === '&&')
    return passes(node.left) ? valueOf(node.right, scope, use) : valueOf(node.left, scope, 'test');
  if (node.operator === '||') {
    const left = valueOf(node.left, scope, use === 'test' ? use : 'optional');
    // When `||` supplies a default, it replaces only an empty value: 0 and "no" are kept.
    const isChoice = node.left['operator'] === '&&' && !passes(node.left['left'] as Expression);
    const isKept =
      rules === 1 || use === 'test'
        ? isTrue(left, rules)
        : !isChoice && left !== false && !['', '[]'].includes(toText(left));
    return isKept ? left : valueOf(node.right, scope, use);
  }
  const sideUse = /^[<>]/.test(node.operator) ? 'value' : 'optional';
  return COMPARISONS.get(node.operator)?.(
    valueOf(node.left, scope, sideUse),
    valueOf(node.right, scope, sideUse),
    rules,
  );
}

function contains(whole: unknown, part: unknown, rules: Rules): boolean {
  const list = rules === 2 && typeof whole === 'string' ? parseJson(whole, rules) : whole;
  const isPlainList =
    Array.isArray(list) && (list === whole || list.every((item) => typeof toPlain(item) !== 'object'));
  return isPlainList ? list.some((item) => isEqual(item, part, rules)) : toText(whole).includes(toText(part));
}

function parse(source: string): Expression {
  if (source.length > LENGTH_MAX) throw new Error(`an expression has at most ${String(LENGTH_MAX)} characters`);
  try {
    return jsep(source);
  } catch (error) {
    throw new Error(`cannot read "${source.trim()}": ${error instanceof Error ? error.message : ''}`, { cause: error });
  }
}

/**
 * Returns the field `key` of a value. Text is parsed as JSON first. A missing field is null, or throws if `isRequired`.
 */
function member(parent: unknown, key: string, rules: Rules, isRequired: boolean): unknown {
  const data = typeof parent === 'string' ? parseJson(parent, rules) : parent;
  if (data === undefined && typeof parent === 'string')
    throw new Error(`cannot read .${key} of text that is not JSON: ${show(parent)}`);
  if (typeof data === 'object' && data !== null && Object.hasOwn(data, key)) return (data as Scope)[key] ?? null;
  if (isRequired && data !== null && data !== undefined)
    throw new Error(`there is no field '${key}' in ${show(data)}; if it may be missing, add || ''`);
  return null;
}
