import { nextField, place, readInteger, skipField, startAt } from './thrift'

/**
 * Writes what the header of a page says to `target`, four bytes each: the kind of the page, its length before and after packing, its
 * number of rows, their encoding, and for a page of version 2 the length of its uncompressed levels. Returns where the page begins.
 */
export function readPageHeader(header: usize, target: usize): usize {
  startAt(header)
  store<i32>(target, 0, 12)
  store<i32>(target, -1, 16)
  store<i32>(target, 0, 20)
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field >= 1 && field <= 3) store<i32>(target + ((field - 1) as usize) * 4, readInteger() as i32)
    else if (field === 5) readDataHeader(target)
    else if (field === 8) readDataHeaderV2(target)
    else skipField()
  }
  return place()
}

function readDataHeader(target: usize): void {
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 1) store<i32>(target, readInteger() as i32, 12)
    else if (field === 2) store<i32>(target, readInteger() as i32, 16)
    else skipField()
  }
}

function readDataHeaderV2(target: usize): void {
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 1) store<i32>(target, readInteger() as i32, 12)
    else if (field === 4) store<i32>(target, readInteger() as i32, 16)
    else if (field === 5) store<i32>(target, readInteger() as i32, 20)
    else skipField()
  }
}
