/** `to_char`, `to_timestamp` and `to_date`. */

import { castValue } from '../types/cast-value.js'
import { isInteger } from '../types/value.js'
import { formatNumber } from './format-number.js'
import { formatTime } from './format-time.js'
import { type Functions, refused, withConstants } from './overloads.js'
import { scanTime } from './scan-time.js'

export const FORMATTING_FUNCTIONS: Functions = {
  'to_char(T, text) text for timestamp timestamptz interval': withConstants(
    'the pattern',
    [1],
    'text',
    ([pattern], [time], call) => formatTime(time, pattern, call),
  ),
  'to_char(T, text) text for int4 int8 numeric float4 float8': withConstants(
    'the pattern',
    [1],
    'text',
    ([pattern], [value], call) =>
      formatNumber(isInteger(value.type) ? castValue(value, 'numeric', call) : value, pattern, call),
  ),
  'to_timestamp(text, text) timestamptz': withConstants('the pattern', [1], 'timestamptz', ([pattern], [text], call) =>
    scanTime(text, pattern, 'timestamptz', call),
  ),
  'to_date(text, text) date': withConstants('the pattern', [1], 'date', ([pattern], [text], call) =>
    scanTime(text, pattern, 'date', call),
  ),
  'to_number(text, text) numeric': refused("to_number is not supported: write replace(…, ',', '')::numeric"),
}
