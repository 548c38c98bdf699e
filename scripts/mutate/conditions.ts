/** Finds the `if` statements of a source file that keep other code from running, and rewrites them so that a test run can remove one. */
import { hash } from 'node:crypto';
import { type Expression, type IfStatement, type Node, parseSync, visitorKeys } from 'oxc-parser';

/** An `if` whose branch ends with `throw`, `return`, `continue` or `break`, or one without `else` around a single statement. */
export interface Condition {
  /** The condition's ID, which stays the same as long as the file, the function's name and the condition do. */
  readonly id: string;
  readonly file: string;
  readonly line: number;
  readonly functionName: string;
  readonly text: string;
  /** The statement that leaves the block. Undefined if the `if` instead encloses what it skips. */
  readonly exit: string | undefined;
  /** The source code that the condition can keep from running. */
  readonly skipped: string;
  /** The return type of the enclosing function, as written. */
  readonly returnType: string;
  /** Whether the branch rethrows a caught error. */
  readonly isRethrow: boolean;
  /** The operands that can be removed. A null check stays if the skipped code uses the missing value. */
  readonly removable: readonly Pick<Expression, 'start' | 'end'>[];
}

const EXITS = new Set(['ThrowStatement', 'ReturnStatement', 'ContinueStatement', 'BreakStatement']);
const FUNCTIONS = new Set(['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression']);
const LOOPS = new Set(['ForStatement', 'ForOfStatement', 'ForInStatement', 'WhileStatement', 'DoWhileStatement']);
const IS_MISSING = /^([\w#.]+) === (?:undefined|null)$/;
const IS_PRESENT = /^([\w#.]+) !== (?:undefined|null)$/;

export function findConditions(file: string, source: string): Condition[] {
  const { program, errors } = parseSync(file, source, { preserveParens: false });
  if (errors[0] !== undefined) throw new Error(`${file} cannot be parsed: ${errors[0].message}`);
  const conditions: Condition[] = [];
  const occurrences = new Map<string, number>();
  const textOf = (node: Node): string => source.slice(node.start, node.end).replaceAll(/\s+/g, ' ');

  const idOf = (functionName: string, test: Expression): string => {
    const key = `${file} ${functionName} ${textOf(test).replaceAll(/[\s,]/g, '')}`;
    const occurrence = occurrences.get(key) ?? 0;
    occurrences.set(key, occurrence + 1);
    return hash('sha256', `${key} ${occurrence}`).slice(0, 8);
  };

  const add = ({ start, test, consequent, alternate }: IfStatement, ancestors: readonly Node[]): void => {
    const last = consequent.type === 'BlockStatement' ? consequent.body.at(-1) : consequent;
    const exit = last !== undefined && EXITS.has(last.type) ? last : undefined;
    if (exit === undefined && (alternate !== null || consequent.type !== 'ExpressionStatement')) return;
    const enclosing = ancestors.findLast(({ type }) => FUNCTIONS.has(type));
    const leavesLoop = exit?.type === 'ContinueStatement' || exit?.type === 'BreakStatement';
    const scope = leavesLoop ? ancestors.findLast(({ type }) => LOOPS.has(type)) : enclosing;
    const skipped = exit === undefined ? textOf(consequent) : source.slice(consequent.end, scope?.end);
    const returnType = enclosing !== undefined && 'returnType' in enclosing ? enclosing.returnType : undefined;
    const functionName = ancestors.map(declaredName).findLast((name) => name !== undefined) ?? '';
    const missingValue = exit === undefined ? IS_PRESENT : IS_MISSING;
    const isRemovable = (operand: Expression): boolean =>
      !isUsed(missingValue.exec(textOf(operand))?.[1], source.slice(operand.end, test.end) + skipped);
    conditions.push({
      id: idOf(functionName, test),
      file,
      line: source.slice(0, start).split('\n').length,
      functionName,
      text: textOf(test),
      exit: exit === undefined ? undefined : textOf(exit),
      skipped,
      returnType: returnType ? textOf(returnType.typeAnnotation) : '',
      isRethrow:
        exit?.type === 'ThrowStatement' && exit.argument.type === 'Identifier' && ancestors.some(isErrorHandler),
      removable: operandsOf(test, exit === undefined ? '&&' : '||').filter(isRemovable),
    });
  };

  const visit = (node: Node, ancestors: readonly Node[]): void => {
    if (node.type === 'IfStatement') add(node, ancestors);
    const path = [...ancestors, node];
    for (const child of childrenOf(node)) visit(child, path);
  };
  visit(program, []);
  return conditions;
}

/** The source in which each condition calls `robonetGuard` before it skips anything, and skips nothing if that returns true. */
export function instrument(source: string, conditions: readonly Condition[]): string {
  const insertions = conditions.flatMap(({ id, exit, removable }) =>
    removable.flatMap(({ start, end }) => [
      { at: start, text: '((' },
      { at: end, text: `) ${exit === undefined ? '|| ' : '&& !'}globalThis.robonetGuard?.('${id}'))` },
    ]),
  );
  return insertions
    .toSorted((a, b) => b.at - a.at)
    .reduce((text, insertion) => text.slice(0, insertion.at) + insertion.text + text.slice(insertion.at), source);
}

function childrenOf(node: Node): Node[] {
  const fields = node as unknown as Record<string, Node | (Node | null)[] | null | undefined>;
  return (visitorKeys[node.type] ?? []).flatMap((key) => fields[key] ?? []).filter((child) => child !== null);
}

function declaredName(node: Node): string | undefined {
  if (node.type === 'FunctionDeclaration') return node.id?.name;
  if (node.type !== 'MethodDefinition') return undefined;
  return node.key.type === 'Identifier' || node.key.type === 'PrivateIdentifier' ? node.key.name : undefined;
}

function isErrorHandler(node: Node): boolean {
  if (node.type === 'CatchClause') return true;
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return false;
  return 'name' in node.callee.property && node.callee.property.name === 'catch';
}

function operandsOf(test: Expression, operator: '&&' | '||'): Expression[] {
  if (test.type !== 'LogicalExpression' || test.operator !== operator) return [test];
  return [...operandsOf(test.left, operator), ...operandsOf(test.right, operator)];
}

/** Whether `later` uses the value `name`, so that it would not compile without the null check. */
function isUsed(name: string | undefined, later: string): boolean {
  return name !== undefined && new RegExp(`(?<![\\w#]|[^.]\\.)${name.replaceAll('.', '\\.')}(?![\\w?])`).test(later);
}
