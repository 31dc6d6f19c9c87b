"""Volunteers join food pickups. The bug: two people both take the last place."""

from django.core.wsgi import get_wsgi_application
from django_base import FIXED, Record, Response, User, audit, migrate, models, urls
from rest_framework import mixins, routers, serializers, viewsets
from rest_framework.decorators import action


class Pickup(Record):
    store = models.CharField(max_length=100)
    max_collectors = models.PositiveIntegerField()


class Collector(models.Model):
    pickup = models.ForeignKey(Pickup, on_delete=models.CASCADE)
    user = models.ForeignKey(User, on_delete=models.CASCADE)
    created_at = models.DateTimeField(auto_now_add=True)

    class Meta:
        app_label = "app"
        unique_together = (("pickup", "user"),)


def collectors(pickup):
    return Collector.objects.filter(pickup=pickup)


class PickupSerializer(serializers.ModelSerializer):
    collectors = serializers.SerializerMethodField()

    def get_collectors(self, pickup):
        return list(collectors(pickup).order_by("user_id").values_list("user_id", flat=True))

    class Meta:
        model = Pickup
        fields = "__all__"


class Pickups(mixins.CreateModelMixin, viewsets.ReadOnlyModelViewSet):
    serializer_class = PickupSerializer

    def get_queryset(self):
        rows = Pickup.objects.order_by("created_at")
        return rows.select_for_update() if FIXED and self.action in ("join", "leave") else rows

    def perform_create(self, serializer):
        audit(self.request, "pickup.create", serializer.save().id)

    @action(["POST"], True)
    def join(self, request, pk):
        pickup = self.get_object()
        if collectors(pickup).filter(user=request.user).exists():
            return Response({"error": "you have already joined"}, 403)
        if collectors(pickup).count() >= pickup.max_collectors:
            return Response({"error": "the pickup is full"}, 403)
        Collector.objects.get_or_create(pickup=pickup, user=request.user)
        audit(request, "pickup.join", pickup.id)
        return Response({})

    @action(["POST"], True)
    def leave(self, request, pk):
        pickup = self.get_object()
        if not collectors(pickup).filter(user=request.user).delete()[0]:
            return Response({"error": "you have not joined"}, 403)
        audit(request, "pickup.leave", pickup.id)
        return Response({})


router = routers.SimpleRouter(trailing_slash=False)
router.register("pickups", Pickups, "pickup")
urlpatterns = urls + router.urls
application = get_wsgi_application()
if __name__ == "__main__":
    migrate(Pickup, Collector)
