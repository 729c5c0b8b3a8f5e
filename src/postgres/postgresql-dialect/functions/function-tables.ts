/** All functions and operators of PostgreSQL that this dialect translates, and the names that it refuses. */

import { indexFunctions } from '../../../typed-sql/overloads.ts'
import { AGGREGATES, ORDERED_SET_AGGREGATES, WINDOW_FUNCTIONS } from './aggregate-functions.ts'
import { ARRAY_FUNCTIONS, ARRAY_OPERATORS, CONDITIONAL_FUNCTIONS } from './array-functions.ts'
import { FORMATTING_FUNCTIONS } from './formatting-functions.ts'
import { MATH_FUNCTIONS, MATH_OPERATORS } from './math-functions.ts'
import { PATTERN_FUNCTIONS, PATTERN_OPERATORS } from './pattern-functions.ts'
import { STRING_FUNCTIONS } from './string-functions.ts'
import { TIME_FUNCTIONS, TIME_OPERATORS } from './time-functions.ts'

export const OPERATORS = indexFunctions(MATH_OPERATORS, TIME_OPERATORS, PATTERN_OPERATORS, ARRAY_OPERATORS)

export const FUNCTIONS = {
  scalar: indexFunctions(
    MATH_FUNCTIONS,
    STRING_FUNCTIONS,
    PATTERN_FUNCTIONS,
    TIME_FUNCTIONS,
    FORMATTING_FUNCTIONS,
    ARRAY_FUNCTIONS,
    CONDITIONAL_FUNCTIONS,
  ),
  aggregate: indexFunctions(AGGREGATES),
  orderedSet: indexFunctions(ORDERED_SET_AGGREGATES),
  window: indexFunctions(WINDOW_FUNCTIONS),
}

/** Functions of PostgreSQL without a translation, and what to write instead. DuckDB's function of the same name might mean something else. */
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [
    /^(jsonb?_(agg|array_\w+|build_\w+|each\w*|extract_path\w*|object\w*|populate\w+|strip_nulls|to_\w+|typeof)|jsonb_\w+|to_jsonb?|(array|row)_to_json)$/,
    "write DuckDB's json_extract_string, json_array or json_group_array",
  ],
  [
    /^(encode|decode|convert\w*|sha\d\d\d|[gs]et_(bit|byte)|bit_count)$/,
    "write DuckDB's hex, unhex, to_base64 or from_base64",
  ],
  [/^(int[48]|num|ts|tstz|date)(multi)?range$/, 'compare with both bounds'],
  [/^(time_bucket_gapfill|locf|interpolate)$/, 'join generate_series(…), as the recipe for gap filling does'],
  [/^array_(dims|fill|ndims|positions|remove|replace)$|^trim_array$/, "write DuckDB's list functions"],
  [
    /^(currval|nextval|current_query|enum_\w+|inet_\w+|pg_\w+|has_\w+_privilege|xml\w+|(plain|phrase|websearch_)?to_ts\w+|ts_\w+)$/,
    'the server has nothing for it to work on',
  ],
]

/** Undefined for a name that is not refused. */
export function adviceAbout(name: string): string | undefined {
  return REFUSED.find(([names]) => names.test(name))?.[1]
}
