/**
 * Parses JSON from the node. Order ids that are too long for a number, as those of OKX, stay text: they would be rounded,
 * and different orders would get the same id. They can still be shown, compared and subtracted.
 */
export const parseJSON = (text: string): unknown => JSON.parse(text.replace(/("order_id": ?)(\d{16,})/g, '$1"$2"'));
