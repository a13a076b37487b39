SELECT setseed(-0.5)
SELECT random(1, 1000) FROM generate_series(1, 5)
SELECT random(-9000000000, 9000000000)
SELECT round(random_normal(10, 2)::numeric, 10)
