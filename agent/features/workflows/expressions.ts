/** Conditions and `${{ … }}` templates. jsep parses them; only the forms below are evaluated, so a value can never run code. */
import jsep, { type CoreExpression, type Expression } from 'jsep';

// Step names may contain hyphens, and there is no arithmetic.
jsep.addIdentifierChar('-');
jsep.hooks.add('gobble-token', function negativeNumber(token) {
  const [raw] = /^-\d+(\.\d+)?/.exec(this.expr.slice(this.index)) ?? [];
  if (raw === undefined) return;
  this.index += raw.length;
  token.node = { type: 'Literal', value: Number(raw), raw };
});

export type Scope = Readonly<Record<string, unknown>>;

const TEMPLATE = /\$\{\{(.*?)\}\}/gs;
const LENGTH_MAX = 1_000;

const FUNCTIONS = new Map<string, (first: unknown, second: unknown) => unknown>([
  ['contains', (whole, part) => (Array.isArray(whole) ? whole.some((item) => compare(item, part) === 0) : toText(whole).includes(toText(part)))],
  ['length', (list) => toList(list).length],
  ['join', (list, separator = ' ') => toList(list).map(toText).join(toText(separator))],
]);

const COMPARISONS = new Map<string, (order: number) => boolean>([
  ['==', (order) => order === 0],
  ['!=', (order) => order !== 0],
  ['<', (order) => order < 0],
  ['<=', (order) => order <= 0],
  ['>', (order) => order > 0],
  ['>=', (order) => order >= 0],
]);

export function hasTemplate(value: unknown): boolean {
  return value !== undefined && JSON.stringify(value).includes('${{');
}

/** Literal text at even positions, the source of expressions at odd ones. */
export function splitTemplate(text: string): readonly string[] {
  const parts = text.split(TEMPLATE);
  if (parts.some((part, index) => index % 2 === 0 && part.includes('${{'))) throw new Error('${{ is not closed with }}');
  return parts;
}

/** A condition may be written with or without the braces. */
export function conditionSource(text: string): string {
  return splitTemplate(text)
    .map((part, index) => (index % 2 === 0 ? part : `(${part})`))
    .join('');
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
    if (node.type === 'CallExpression' && FUNCTIONS.has(String(node.callee['name']))) return node.arguments.flatMap(visit);
    if (node.type !== 'MemberExpression')
      throw new Error(`cannot read "${source.trim()}"; use values, 'quoted text', == != < <= > >= && || !, contains(), length() and join()`);
    const [path = [], ...others] = visit(node.object);
    if (node.computed && node.property.type !== 'Literal') return [[...path, '*'], ...others, ...visit(node.property)];
    return [[...path, String(node.property[node.computed ? 'value' : 'name'])], ...others];
  };
  return visit(parse(source)).filter((path) => path.length > 0);
}

/** The value of an expression that `referencesOf` accepts. A missing field is null. */
export function evaluate(source: string, scope: Scope): unknown {
  const visit = (expression: Expression): unknown => {
    const node = expression as CoreExpression;
    if (node.type === 'Literal') return node.value;
    if (node.type === 'Identifier') return member(scope, node.name);
    if (node.type === 'MemberExpression') return member(visit(node.object), toText(node.computed ? visit(node.property) : node.property['name']));
    if (node.type === 'UnaryExpression') return !isTrue(visit(node.argument));
    if (node.type === 'CallExpression') {
      const [first, second] = node.arguments.map(visit);
      return FUNCTIONS.get(String(node.callee['name']))?.(first, second);
    }
    if (node.type !== 'BinaryExpression') return null;
    const left = visit(node.left);
    if (node.operator === '&&') return isTrue(left) ? visit(node.right) : left;
    if (node.operator === '||') return isTrue(left) ? left : visit(node.right);
    return COMPARISONS.get(node.operator)?.(compare(left, visit(node.right)));
  };
  return visit(parse(source));
}

/** Text that is one expression and nothing else keeps the type of its value. */
export function render(text: string, scope: Scope): unknown {
  const parts = splitTemplate(text);
  if (parts.length === 3 && parts[0] === '' && parts[2] === '') return evaluate(parts[1] ?? '', scope);
  return parts.map((part, index) => (index % 2 === 0 ? part : toText(evaluate(part, scope)))).join('');
}

export function renderDeep(value: unknown, scope: Scope): unknown {
  if (typeof value === 'string') return render(value, scope);
  if (Array.isArray(value)) return value.map((item) => renderDeep(item, scope));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, renderDeep(item, scope)]));
}

/** Commands print text, so the words `false` and `0` are false too. */
export function isTrue(value: unknown): boolean {
  return !['', 'false', '0', '[]'].includes(toText(value));
}

export function toText(value: unknown): string {
  if (value === null || value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Text is a JSON array, or else has one item on each line. */
export function toList(value: unknown): readonly unknown[] {
  const data = typeof value === 'string' ? parseJson(value) : value;
  if (Array.isArray(data)) return data;
  return toText(value)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '');
}

function parse(source: string): Expression {
  if (source.length > LENGTH_MAX) throw new Error(`an expression has at most ${String(LENGTH_MAX)} characters`);
  try {
    return jsep(source);
  } catch (error) {
    throw new Error(`cannot read "${source.trim()}": ${error instanceof Error ? error.message : ''}`, { cause: error });
  }
}

/** Text is read as JSON when one of its fields is asked for. */
function member(parent: unknown, key: string): unknown {
  const data = typeof parent === 'string' ? parseJson(parent) : parent;
  if (data === undefined && typeof parent === 'string') throw new Error(`cannot read .${key} of text that is not JSON: ${JSON.stringify(parent.slice(0, 60))}`);
  return typeof data === 'object' && data !== null && Object.hasOwn(data, key) ? ((data as Scope)[key] ?? null) : null;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** As numbers if both look like numbers, else as text. A number and other text have no order. */
function compare(left: unknown, right: unknown): number {
  const [a, b] = [toText(left), toText(right)];
  const numbers = [a, b].filter((text) => /^\s*-?\d+(\.\d+)?\s*$/.test(text)).length;
  if (numbers === 2) return Number(a) - Number(b);
  if (a === b) return 0;
  return numbers === 1 ? Number.NaN : a < b ? -1 : 1;
}
