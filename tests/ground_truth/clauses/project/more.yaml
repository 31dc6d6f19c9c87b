services: {extra: {image: extra}}
