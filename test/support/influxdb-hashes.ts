/** Hashes that influxd 1.6.7 wrote into its meta.db. */

/** Of `secret`. */
export const SECRET_HASH = '$2a$10$RavyR7.OasFisJPDURCkWet9j6l5TcahCYITutFiRR8QPI21nhq7C'
/** Of `pässwörd-密码-🔑`. */
export const UNICODE_HASH = '$2a$10$XVO9V7Q8/4PygWMZvJTz/.yurv/Zub8cXbxLVM1ztWu20KT5.v4cu'
/** Of the empty password. */
export const EMPTY_HASH = '$2a$10$BFdiCp8bT43VrdPHXeSjpO1Td/OlOmp3FZXt4Q0YJ8zPfkNQgqiUi'
/** Of ten times `0123456789`. */
export const LONG_HASH = '$2a$10$bmudsmxlimYidyT2OmDki.Gd9MLw0JmA4GUTfX7uhlqZNH.Cb66sK'
/** Of 71 times `x`, then `é`. Byte 72 is the first half of that character. */
export const CUT_HASH = '$2a$10$4zjijIZqQS.KLogKaT.EVerkkOpI9xSBAg1jU27zxs/YuVoe2bbo6'
