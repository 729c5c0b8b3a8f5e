/**
 * In each dialect, functions are tables from a signature to its translation:
 *
 *   'ceil ceiling(T) T for float4 float8': 'ceil($1)'
 *
 * A signature has names, parameters and a result. `T` stands for each type after `for`, and `…` repeats the parameter before it. `setof`
 * before the result makes rows of a list. The dialect decides what the names of types mean, and which overload wins.
 */

export interface TypedOverload<Body> {
  readonly parameters: readonly string[]
  readonly isVariadic: boolean
  readonly result: string
  readonly isSet: boolean
  readonly body: Body
}

const SIGNATURE = /^(.+?)\((.*?)(…)?\) (setof )?(\S+)(?: for (.*))?$/

/** The overloads of each name, in the order of the tables. */
export function indexFunctions<Body>(
  ...tables: readonly Readonly<Record<string, Body>>[]
): ReadonlyMap<string, readonly TypedOverload<Body>[]> {
  const index = new Map<string, TypedOverload<Body>[]>()
  for (const [signature, body] of tables.flatMap((table) => Object.entries(table))) {
    const [, names, list, dots, setof, result, types = 'T'] = SIGNATURE.exec(signature)!
    for (const type of types.split(' ')) {
      const overload = {
        parameters: list === '' ? [] : list.replace(/\bT\b/g, type).split(', '),
        isVariadic: dots !== undefined,
        result: result.replace(/\bT\b/, type),
        isSet: setof !== undefined,
        body,
      }
      for (const name of names.split(' ')) index.getOrInsert(name, []).push(overload)
    }
  }
  return index
}

export function fitsOverload<Operand>(
  overload: TypedOverload<unknown>,
  operands: readonly Operand[],
  accepts: (parameter: string, operand: Operand) => boolean,
): boolean {
  const { parameters, isVariadic } = overload
  const hasCount = isVariadic ? operands.length >= parameters.length : operands.length === parameters.length
  return hasCount && operands.every((operand, index) => accepts(parameterAt(overload, index), operand))
}

export function parameterAt({ parameters }: TypedOverload<unknown>, index: number): string {
  return parameters[Math.min(index, parameters.length - 1)]
}
