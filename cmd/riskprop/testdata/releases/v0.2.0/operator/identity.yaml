version: 1
name: operator
role: operator
seed: a04590d9486577cd18f9f76adcfdf9251488938c84fb6e94e08869e7d4eec65f
