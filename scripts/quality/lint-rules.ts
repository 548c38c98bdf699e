/** The project's own oxlint rules. `.oxlintrc.json` loads this file as the plugin `robonet`. */

/** The fields of an ESTree node that the rules read. */
interface SyntaxNode {
  readonly type: string;
  readonly parent: SyntaxNode;
  readonly id?: SyntaxNode;
  readonly init?: SyntaxNode | null;
  readonly update?: SyntaxNode | null;
  readonly left?: SyntaxNode;
  readonly right?: SyntaxNode;
  readonly expression?: SyntaxNode;
  readonly value?: unknown;
  readonly name?: string;
  readonly callee?: SyntaxNode;
  readonly key?: SyntaxNode;
  readonly elements?: readonly (SyntaxNode | null)[];
}

interface Context {
  report(problem: { node: SyntaxNode; message: string }): void;
}

type Visitor = Record<string, (node: SyntaxNode) => void>;

function isStatementOrLoopClause(node: SyntaxNode): boolean {
  const { parent } = node;
  if (parent.type === 'ExpressionStatement') return true;
  const clause = parent.type === 'SequenceExpression' ? parent : node;
  const loop = clause.parent;
  return loop.type === 'ForStatement' && (loop.init === clause || loop.update === clause);
}

function noAssignmentInExpression(context: Context): Visitor {
  return {
    AssignmentExpression(node) {
      if (isStatementOrLoopClause(node)) return;
      context.report({ node, message: 'Write this assignment as a statement of its own.' });
    },
  };
}

/** Whether a node is an array literal without a spread element, so that each position has a fixed value. */
function isListOfValues(node: SyntaxNode | null | undefined): boolean {
  if (node?.type === 'TSAsExpression' || node?.type === 'TSSatisfiesExpression') return isListOfValues(node.expression);
  return node?.type === 'ArrayExpression' && !node.elements?.some((element) => element?.type === 'SpreadElement');
}

function noArrayLiteralDestructuring(context: Context): Visitor {
  function check(target: SyntaxNode | undefined, value: SyntaxNode | null | undefined): void {
    if (target?.type !== 'ArrayPattern' || !isListOfValues(value)) return;
    context.report({ node: target, message: 'Declare or assign each variable in a statement of its own.' });
  }
  return {
    VariableDeclarator: (node) => check(node.id, node.init),
    AssignmentExpression: (node) => check(node.left, node.right),
  };
}

const NUMBERED_ERROR_CODE = /^RN-[A-Z\d]+-\d+$/;

/** Whether `node` is the `code` of an entry in a call of `defineErrors`. */
function isDeclaredCode(node: SyntaxNode): boolean {
  const isCode = node.parent.type === 'Property' && node.parent.key?.name === 'code';
  const entries = isCode ? node.parent.parent.parent.parent : undefined;
  return entries?.type === 'ObjectExpression' && entries.parent.callee?.name === 'defineErrors';
}

function noLiteralErrorCode(context: Context): Visitor {
  return {
    Literal(node) {
      const isNumberedCode = typeof node.value === 'string' && NUMBERED_ERROR_CODE.test(node.value);
      if (!isNumberedCode || isDeclaredCode(node)) return;
      context.report({ node, message: "Use the fault's name, from the feature's `errors` or from ERROR_CODE." });
    },
  };
}

export default {
  meta: { name: 'robonet' },
  rules: {
    'no-array-literal-destructuring': { create: noArrayLiteralDestructuring },
    'no-assignment-in-expression': { create: noAssignmentInExpression },
    'no-literal-error-code': { create: noLiteralErrorCode },
  },
};
