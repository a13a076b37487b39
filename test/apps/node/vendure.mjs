// Vendure: its schema and initial data, then products through the admin API, and orders of two articles through the shop API.
import assert from 'node:assert/strict';
import vendure from '@vendure/core';
import { REQUESTS, together, urls } from './together.mjs';

const app = await vendure.bootstrap({
  apiOptions: { hostname: '127.0.0.1', port: Number(process.env.PORT) },
  authOptions: { tokenMethod: 'bearer', superadminCredentials: { identifier: 'admin', password: 'of-a-test' } },
  dbConnectionOptions: { type: 'postgres', url: urls.at(-1), synchronize: true },
  paymentOptions: { paymentMethodHandlers: [vendure.dummyPaymentHandler] },
  logger: new vendure.DefaultLogger({ level: vendure.LogLevel.Error }),
});
await app.get(vendure.Populator).populateInitialData({
  defaultLanguage: 'en', defaultZone: 'Europe', countries: [{ name: 'Norway', code: 'NO', zone: 'Europe' }], collections: [],
  taxRates: [{ name: 'Standard', percentage: 25 }], shippingMethods: [{ name: 'Post', price: 500 }],
  paymentMethods: [{ name: 'Card', handler: { code: 'dummy-payment-handler', arguments: [{ name: 'automaticSettle', value: 'true' }] } }],
});

// Returns a function that sends one field of a query or mutation, with the session that the server has assigned.
function session(api) {
  const headers = { 'Content-Type': 'application/json' };
  return async (field, kind = 'mutation') => {
    const answer = await fetch(`http://127.0.0.1:${process.env.PORT}/${api}`,
      { method: 'POST', headers, body: JSON.stringify({ query: `${kind} { result: ${field} }` }) });
    if (answer.headers.has('vendure-auth-token')) headers.Authorization = `Bearer ${answer.headers.get('vendure-auth-token')}`;
    const { data, errors } = await answer.json();
    assert.ok(!errors && !data.result.errorCode, `${field}: ${JSON.stringify(errors ?? data)}`);
    return data.result;
  };
}
const ERROR = '{ ... on ErrorResult { errorCode message } }';
const admin = session('admin-api');
await admin(`login(username: "admin", password: "of-a-test") ${ERROR}`);

const variants = [];
await together('products', [admin], async (send, client, round) => {
  const name = `p-${client}-${round}`;
  const { id } = await send(`createProduct(input: { translations: { languageCode: en, name: "${name}", slug: "${name}", description: "" } }) { id }`);
  variants.push(...await send(`createProductVariants(input: { productId: ${id}, sku: "${name}", price: 100, stockOnHand: 1000,
    trackInventory: TRUE, translations: { languageCode: en, name: "${name}" } }) { id }`));
});
await together('orders', ['shop-api'], async (api, client, round) => {
  const shop = session(api);
  await shop(`addItemToOrder(productVariantId: ${variants[round % 2].id}, quantity: 1) ${ERROR}`);
  await shop(`setCustomerForOrder(input: { firstName: "A", lastName: "B", emailAddress: "c${client}@example.com" }) ${ERROR}`);
  await shop(`setOrderShippingAddress(input: { streetLine1: "Main Street 1", countryCode: "NO" }) ${ERROR}`);
  await shop(`setOrderShippingMethod(shippingMethodId: 1) ${ERROR}`);
  await shop(`transitionOrderToState(state: "ArrangingPayment") ${ERROR}`);
  await shop(`addPaymentToOrder(input: { method: "card", metadata: {} }) ${ERROR}`);
});
assert.equal((await admin('orders(options: { filter: { state: { eq: "PaymentSettled" } } }) { totalItems }', 'query')).totalItems, REQUESTS);
if (process.env.IS_SERIALIZABLE) {
  assert.equal((await admin(`productVariant(id: ${variants[0].id}) { stockAllocated }`, 'query')).stockAllocated, REQUESTS / 2);
}
process.exit(0);
